package io.rafttsdb.node.cluster.split;

/** How far a scale-out is, as docs/http-api.md describes it. */
public record ScaleOutProgress(boolean inProgress, int shards, String step, String failure) {}
