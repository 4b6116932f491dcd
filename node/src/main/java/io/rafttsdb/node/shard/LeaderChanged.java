package io.rafttsdb.node.shard;

import java.io.IOException;

/** The leader changed before the old one answered. It may still have executed the request. */
public final class LeaderChanged extends IOException {
  private static final long serialVersionUID = 1L;

  public LeaderChanged() {
    super("another node has become the leader");
  }
}
