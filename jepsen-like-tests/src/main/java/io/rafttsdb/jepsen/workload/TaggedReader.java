package io.rafttsdb.jepsen.workload;

import com.typesafe.config.Config;
import io.rafttsdb.client.ReadQuery;
import io.rafttsdb.client.SampleStream;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.jepsen.history.Action.ReadTagged;
import io.rafttsdb.jepsen.history.Action.TaggedSample;
import io.rafttsdb.jepsen.history.Action.View;
import io.rafttsdb.jepsen.history.TaggedSeries;
import io.rafttsdb.jepsen.history.TaggedSeries.Kind;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Reads the last seconds of a random kind of {@link TaggedSeries} from a random node. */
record TaggedReader(Client client) implements Worker {

  private static final Duration DEADLINE = Duration.ofSeconds(5);
  private static final long WINDOW_MS = 15_000;

  @Override
  public void step() throws InterruptedException {
    Kind kind = client.anyOf(List.of(Kind.values()));
    NodeClient node = client.anyNode();
    long fromMs = client.clock().millis() - WINDOW_MS;
    client.read(
        node,
        new ReadTagged(kind, fromMs, View.LINEARIZABLE, List.of(), List.of()),
        () -> read(node, kind, fromMs, View.LINEARIZABLE, DEADLINE));
  }

  /** Reads all series of a kind from a time on. */
  static ReadTagged read(NodeClient node, Kind kind, long fromMs, View view, Duration deadline)
      throws IOException, InterruptedException {
    Found found = new Found(kind, new ArrayList<>(), new ArrayList<>());
    ReadQuery query =
        new ReadQuery(fromMs, Metric.END_MS, List.of(new Metric(kind.metric()).matcher()));
    switch (kind) {
      case EXEMPLAR -> readExemplars(node, fromMs, view, deadline, found);
      case HISTOGRAM -> {
        try (SampleStream stream = node.stream(query, view, deadline)) {
          while (stream.nextSeries()) {
            while (stream.next()) {
              double sum =
                  stream.isHistogram()
                      ? Double.longBitsToDouble(stream.histogram().sumBits())
                      : stream.value();
              found.add(stream.labels(), stream.timestampMs(), sum);
            }
          }
        }
      }
      default -> {
        for (TimeSeries series : node.read(query, view, deadline).series()) {
          series
              .samples()
              .forEach(each -> found.add(series.labels(), each.timestampMs(), each.value()));
        }
      }
    }
    return new ReadTagged(kind, fromMs, view, found.samples(), found.wrong());
  }

  private static void readExemplars(
      NodeClient node, long fromMs, View view, Duration deadline, Found found)
      throws IOException, InterruptedException {
    String path =
        "/api/v1/query_exemplars?query="
            + Kind.EXEMPLAR.metric()
            + "&start="
            + fromMs / 1000
            + (view == View.LINEARIZABLE ? "" : "&consistency=stale");
    NodeClient.Answer answer = node.get(path, "", deadline);
    if (!answer.isOk()) {
      throw new IOException(answer.status() + " " + answer.body());
    }
    for (Config series : answer.json().getConfigList("data")) {
      Map<String, String> labels = new TreeMap<>();
      series.getObject("seriesLabels").unwrapped().forEach((k, v) -> labels.put(k, v.toString()));
      for (Config each : series.getConfigList("exemplars")) {
        long timeMs = Math.round(each.getDouble("timestamp") * 1000);
        found.add(labels, timeMs, Double.parseDouble(each.getString("value")));
      }
    }
  }

  private record Found(Kind kind, List<TaggedSample> samples, List<String> wrong) {

    void add(Map<String, String> labels, long timeMs, double value) {
      String key = labels.getOrDefault(Metric.KEY, "");
      if (!key.isEmpty()
          && labels.equals(Map.of(TimeSeries.METRIC_NAME, kind.metric(), Metric.KEY, key))) {
        samples.add(new TaggedSample(Integer.parseInt(key), timeMs, value));
      } else {
        wrong.add("the series " + labels + " should not exist, and has a sample at " + timeMs);
      }
    }
  }
}
