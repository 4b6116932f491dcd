package io.rafttsdb.node.placement;

import java.util.List;

/** What a shard's leader does next to make its Raft group match its row; see {@link GroupView}. */
public sealed interface GroupStep {
  /** The group matches the row. */
  record Rest() implements GroupStep {}

  record Wait(String reason) implements GroupStep {}

  /** One joint change to these members. */
  record Change(List<String> voters, List<String> listeners) implements GroupStep {}

  /** The leader itself is leaving, and one of these voters must take over first. */
  record HandOver(List<String> successors) implements GroupStep {}

  /** Stores these holders in the row, which lets all other nodes delete their replicas. */
  record Shrink(List<String> holders) implements GroupStep {}
}
