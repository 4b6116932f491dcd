package io.rafttsdb.client;

/**
 * The progress of a change to the cluster.
 *
 * @param isDone false if it is still in progress; repeat the call to keep waiting
 * @param text the cluster's description of it
 */
public record Change(boolean isDone, String text) {}
