package io.rafttsdb.node.placement;

import java.util.List;

/** What a shard's leader does next to bring its Raft group to a {@link GroupGoal}. */
public sealed interface GroupStep {
  /** The goal is reached. */
  record Rest() implements GroupStep {}

  record Wait(Obstacle obstacle, String reason) implements GroupStep {
    public Wait(String reason) {
      this(Obstacle.IN_PROGRESS, reason);
    }
  }

  enum Obstacle {
    /** It should pass by itself, like a download. */
    IN_PROGRESS,
    /** Too few voters run. */
    NO_MAJORITY,
    /** A block may exist only on a node from which it can't be fetched. */
    LAST_COPY
  }

  /** One change to these members. */
  record Change(List<String> voters, List<String> listeners) implements GroupStep {}

  /** The leader itself is leaving, and one of these voters must take over first. */
  record HandOver(List<String> successors) implements GroupStep {}
}
