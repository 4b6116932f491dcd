/**
 * The record of client operations and their results, as plain values for the checkers. Start at
 * {@link io.rafttsdb.jepsen.history.History.Operation}.
 */
@NullMarked
package io.rafttsdb.jepsen.history;

import org.jspecify.annotations.NullMarked;
