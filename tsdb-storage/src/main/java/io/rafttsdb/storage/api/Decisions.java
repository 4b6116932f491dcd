package io.rafttsdb.storage.api;

/**
 * A summary of all that apply has decided up to a log entry. Replicas with the same digest at the
 * same index have given the same refs to the same labels, and stored and refused as many samples.
 *
 * @param index of that entry
 * @param digest a running hash (docs/format/digest.md)
 * @param nextRef the refs below it were handed out by then
 */
public record Decisions(long index, long digest, long nextRef) {}
