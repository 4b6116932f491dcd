package io.rafttsdb.node.cluster.replica;

import io.rafttsdb.node.text.JsonRecords;

/** What a node tells of its {@link ScrubReport}. */
public record ScrubProgress(
    long asked, long done, long read, long damaged, @JsonRecords.MayBeAbsent long readBytes) {
  public static final ScrubProgress NONE = new ScrubProgress(0, 0, 0, 0, 0);
}
