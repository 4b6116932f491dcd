/**
 * The record of client operations and their results, as plain values for the checkers. Start at
 * {@link Operation}.
 */
@NullMarked
package io.rafttsdb.jepsen.history;

import org.jspecify.annotations.NullMarked;
