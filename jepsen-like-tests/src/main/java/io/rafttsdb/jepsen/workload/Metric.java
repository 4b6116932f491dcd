package io.rafttsdb.jepsen.workload;

import io.rafttsdb.client.Matcher;
import io.rafttsdb.client.ReadQuery;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.jepsen.history.Action.View;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** The series of one workload. The label {@code key} tells them apart. */
record Metric(String name) {

  static final String KEY = "key";

  /** Later than any sample. */
  static final long END_MS = Long.MAX_VALUE / 2;

  RemoteWriteRequest request(int key, List<Sample> samples) {
    Map<String, String> labels = Map.of(TimeSeries.METRIC_NAME, name, KEY, Integer.toString(key));
    return RemoteWriteRequest.of(List.of(new TimeSeries(labels, samples)));
  }

  /** Selects all samples of all series. */
  ReadQuery query() {
    return new ReadQuery(0, END_MS, List.of(matcher()));
  }

  /** Selects all samples of one series. */
  ReadQuery query(int key) {
    return new ReadQuery(0, END_MS, List.of(matcher(), Matcher.equal(KEY, Integer.toString(key))));
  }

  Matcher matcher() {
    return Matcher.equal(TimeSeries.METRIC_NAME, name);
  }

  /** Selects one series in PromQL; URL-encoded. */
  String selector(int key) {
    return NodeClient.encoded(name + "{key=\"" + key + "\"}");
  }

  /** Reads the samples of one series, linearizably. */
  List<Sample> read(NodeClient node, int key, Duration deadline)
      throws IOException, InterruptedException {
    List<TimeSeries> found = node.read(query(key), View.LINEARIZABLE, deadline).series();
    return found.isEmpty() ? List.of() : found.getFirst().samples();
  }
}
