package io.rafttsdb.node.ha;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The senders of HA pairs, as docs/ha-pairs.md describes them. */
public record HaReport(List<Pair> clusters) {

  public record Pair(String cluster, List<Sender> replicas) {}

  public record Sender(
      String replica,
      @Nullable Long lastSeenMs,
      long ownedSeries,
      long deduplicated,
      Map<String, Long> takeovers,
      @Nullable Long preferredForMs) {}
}
