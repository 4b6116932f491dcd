package io.rafttsdb.cli.backup;

import io.rafttsdb.client.Consistency;
import io.rafttsdb.client.QueryResult;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.ReadOptions;
import io.rafttsdb.client.Sample;
import io.rafttsdb.promql.ast.Quoting;
import io.rafttsdb.storage.api.BlockLabels;
import io.rafttsdb.storage.api.InspectedBlock;
import io.rafttsdb.storage.model.Labels;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The cluster may have one replica's samples already, from an earlier import or from live writes.
 * Another's must not go between them.
 */
record ReplicaChoice(RaftTsdbClient client, BlockLabels labels) {

  private static final ReadOptions OPTIONS =
      new ReadOptions(Consistency.LINEARIZABLE, Duration.ofMinutes(2));

  /** Puts the first replica that fits in front; empty if none does. Judges by a few series. */
  Optional<List<List<InspectedBlock>>> order(List<List<InspectedBlock>> replicas)
      throws IOException, InterruptedException {
    for (int i = 0; i < replicas.size(); i++) {
      if (fits(replicas.get(i))) {
        List<List<InspectedBlock>> ordered = new ArrayList<>(replicas);
        ordered.addFirst(ordered.remove(i));
        return Optional.of(ordered);
      }
    }
    return Optional.empty();
  }

  private boolean fits(List<InspectedBlock> replica) throws IOException, InterruptedException {
    for (InspectedBlock.Scrapes scrapes :
        replica.stream().flatMap(block -> block.examples().stream()).toList()) {
      long[] times = scrapes.timesMs();
      NavigableSet<Long> stored =
          new TreeSet<>(storedTimes(scrapes.series(), times[0], times[times.length - 1]));
      for (int i = 1; i < times.length; i++) {
        if (!stored.contains(times[i - 1])
            && !stored.contains(times[i])
            && !stored.subSet(times[i - 1], times[i]).isEmpty()) {
          return false;
        }
      }
    }
    return true;
  }

  private List<Long> storedTimes(Labels source, long firstMs, long lastMs)
      throws IOException, InterruptedException {
    Map<String, String> series = new TreeMap<>();
    labels.on(source).forEach(series::put);
    StringJoiner query = new StringJoiner(",", "{", "}[" + (lastMs - firstMs + 1) + "ms]");
    series.forEach((name, value) -> query.add(Quoting.quote(name) + "=" + Quoting.quote(value)));
    QueryResult answer = client.query(query.toString(), Instant.ofEpochMilli(lastMs), OPTIONS);
    return ((QueryResult.Matrix) answer.value())
        .series().stream()
            .filter(each -> each.labels().equals(series))
            .flatMap(each -> each.samples().stream())
            .map(Sample::timestampMs)
            .toList();
  }
}
