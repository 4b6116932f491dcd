package io.rafttsdb.jepsen.workload;

import io.rafttsdb.client.Consistency;
import io.rafttsdb.client.Matcher;
import io.rafttsdb.client.ReadQuery;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.jepsen.history.Action;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The series that two replicas write. A sample's value is its time. */
final class ReplicaSeries {

  private static final String METRIC = "jepsen_replicas";
  private static final String CLUSTER = "jepsen";

  private ReplicaSeries() {}

  static RemoteWriteRequest request(String replica, List<Long> timesMs) {
    Map<String, String> labels =
        Map.of(TimeSeries.METRIC_NAME, METRIC, "cluster", CLUSTER, "__replica__", replica);
    List<Sample> samples = timesMs.stream().map(each -> Sample.of(each, each)).toList();
    return RemoteWriteRequest.of(List.of(new TimeSeries(labels, samples)));
  }

  /** Reads the series from a node's local state. */
  static Action read(NodeReader node, Duration deadline) throws IOException, InterruptedException {
    ReadQuery query =
        new ReadQuery(
            0, Long.MAX_VALUE / 2, List.of(Matcher.equal(TimeSeries.METRIC_NAME, METRIC)));
    List<Long> timesMs = new ArrayList<>();
    List<String> wrong = new ArrayList<>();
    for (TimeSeries series : node.read(query, Consistency.STALE, deadline).series()) {
      if (!series.labels().equals(Map.of(TimeSeries.METRIC_NAME, METRIC, "cluster", CLUSTER))) {
        wrong.add("nobody writes the series " + series.labels());
      }
      for (Sample sample : series.samples()) {
        if (sample.value() == sample.timestampMs()) {
          timesMs.add(sample.timestampMs());
        } else {
          wrong.add("another value at " + sample);
        }
      }
    }
    return new Action.ReadReplicas(timesMs, wrong);
  }
}
