package io.rafttsdb.node.monitor;

import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Ends the self-monitoring series of a shard that was split or has moved away, as a scrape would.
 * Otherwise sums would count it beside its successors for five minutes. For one thread.
 */
final class DepartedShards {
  private static final String SHARD = "shard";

  /** Reported for exactly the local replicas that own series. */
  private static final String OF_OWNERS = "raft_tsdb_head_series";

  private static final long LOOKBACK_MS = Duration.ofMinutes(5).toMillis();

  private final Map<Map<String, String>, Long> lastSeenMs = new HashMap<>();
  private List<Map<String, String>> ending = List.of();

  /** The stale markers to write with a round. They are repeated until {@link #stored}. */
  List<TimeSeries> markers(List<TimeSeries> round, long nowMs) {
    Set<String> owners = new HashSet<>();
    for (TimeSeries series : round) {
      String shard = series.labels().get(SHARD);
      if (shard != null) {
        lastSeenMs.put(series.labels(), nowMs);
        if (OF_OWNERS.equals(series.metricName())) {
          owners.add(shard);
        }
      }
    }
    lastSeenMs.values().removeIf(seenMs -> nowMs - seenMs > LOOKBACK_MS);
    ending =
        lastSeenMs.entrySet().stream()
            .filter(seen -> seen.getValue() < nowMs && !owners.contains(seen.getKey().get(SHARD)))
            .map(Map.Entry::getKey)
            .toList();
    return ending.stream()
        .map(labels -> new TimeSeries(labels, List.of(new Sample(nowMs, Sample.STALE_BITS))))
        .toList();
  }

  void stored() {
    ending.forEach(lastSeenMs::remove);
  }
}
