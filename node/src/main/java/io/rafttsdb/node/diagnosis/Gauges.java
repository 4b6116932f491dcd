package io.rafttsdb.node.diagnosis;

import io.rafttsdb.node.monitor.MetricSink.MetricFamily;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A node's metrics at one moment, by their names without {@code raft_tsdb_}. */
record Gauges(List<MetricFamily> families) {

  List<MetricFamily.Point> points(String name) {
    return families.stream()
        .filter(family -> family.name().equals("raft_tsdb_" + name))
        .flatMap(family -> family.points().stream())
        .toList();
  }

  /** The largest; 0 if there is none. */
  double value(String name) {
    return points(name).stream().mapToDouble(MetricFamily.Point::value).max().orElse(0);
  }

  @Nullable Long timeMs(String name) {
    return points(name + "_timestamp_seconds").stream()
        .map(point -> (long) (1000 * point.value()))
        .min(Long::compare)
        .orElse(null);
  }

  Map<String, Boolean> alertmanagers() {
    return points("alertmanager_up").stream()
        .collect(
            Collectors.toMap(
                point -> point.labels().getOrDefault("alertmanager", ""),
                point -> point.value() > 0));
  }
}
