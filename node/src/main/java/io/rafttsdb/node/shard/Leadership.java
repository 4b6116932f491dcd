package io.rafttsdb.node.shard;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** A node's claim to lead a shard. */
public record Leadership(String node, int shard, long term) {

  public static final String RIVALS_ADVICE =
      "One of them runs on an old copy of its data directory, and what it acknowledges is lost."
          + " Stop the one that the other nodes do not follow, and replace it (docs/recovery.md).";

  /** A sentence for each term with several leaders, which Raft rules out unless a disk forgot. */
  public static List<String> rivalsAmong(Collection<Leadership> claims) {
    Map<String, Set<String>> leaders = new TreeMap<>();
    for (Leadership claim : claims) {
      leaders
          .computeIfAbsent("shard " + claim.shard + " in term " + claim.term, _ -> new TreeSet<>())
          .add(claim.node);
    }
    return leaders.entrySet().stream()
        .filter(term -> term.getValue().size() > 1)
        .map(term -> String.join(" and ", term.getValue()) + " each lead " + term.getKey())
        .toList();
  }
}
