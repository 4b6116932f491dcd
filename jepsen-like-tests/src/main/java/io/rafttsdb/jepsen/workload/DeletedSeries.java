package io.rafttsdb.jepsen.workload;

import io.rafttsdb.client.Consistency;
import io.rafttsdb.client.Matcher;
import io.rafttsdb.client.RawSamples;
import io.rafttsdb.client.ReadQuery;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.jepsen.history.Action;
import io.rafttsdb.jepsen.history.View;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

/** Series that are written once, and half of which are then deleted. */
final class DeletedSeries {

  private static final String METRIC = "jepsen_deleted";
  private static final int SAMPLES = 5;

  private DeletedSeries() {}

  static RemoteWriteRequest request(int key, long timeMs) {
    Map<String, String> labels =
        Map.of(TimeSeries.METRIC_NAME, METRIC, "key", Integer.toString(key));
    List<Sample> samples =
        IntStream.range(0, SAMPLES).mapToObj(i -> Sample.of(timeMs + i, i)).toList();
    return RemoteWriteRequest.of(List.of(new TimeSeries(labels, samples)));
  }

  static String selector(int key) {
    return METRIC + "{key=\"" + key + "\"}";
  }

  /** Reads which of the series exist. */
  static Action read(NodeReader node, Set<Integer> keys, View view, Duration deadline)
      throws IOException, InterruptedException {
    Consistency consistency =
        view == View.LINEARIZABLE ? Consistency.LINEARIZABLE : Consistency.STALE;
    ReadQuery query =
        new ReadQuery(
            0, Long.MAX_VALUE / 2, List.of(Matcher.equal(TimeSeries.METRIC_NAME, METRIC)));
    RawSamples found = node.read(query, consistency, deadline);
    Set<Integer> present = new TreeSet<>();
    found.series().stream()
        .filter(series -> !series.samples().isEmpty())
        .forEach(series -> present.add(Integer.valueOf(series.labels().getOrDefault("key", "-1"))));
    return new Action.ReadDeleted(Set.copyOf(keys), view, present);
  }
}
