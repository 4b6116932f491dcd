package io.rafttsdb.storage;

/** The last log entry that a snapshot includes. */
public record LogPosition(long term, long index) {}
