package io.rafttsdb.jepsen.checker;

/**
 * One violation of a guarantee.
 *
 * @param atNs when it was observed, on the recorder's clock
 */
public record Violation(long atNs, String text) {}
