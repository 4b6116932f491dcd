/**
 * Checkers: pure functions from a history to a {@link io.rafttsdb.jepsen.checker.Checker.Verdict},
 * one per guarantee. Start at {@link BatchChecks}.
 */
@NullMarked
package io.rafttsdb.jepsen.checker;

import org.jspecify.annotations.NullMarked;
