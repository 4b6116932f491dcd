package io.rafttsdb.jepsen.workload;

import com.typesafe.config.Config;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.jepsen.history.Action;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** Writes some minutes of history once, and then keeps counting it. The count must never change. */
final class FixedCountClient implements Worker {

  private static final String METRIC = "jepsen_history";
  private static final String QUERY = "sum(count_over_time(" + METRIC + "[1d]))";
  private static final int SERIES = 200;
  private static final int SAMPLES = 60;
  private static final long STEP_MS = 5_000;
  private static final Duration DEADLINE = Duration.ofSeconds(10);

  private final Client client;
  private final long endMs;

  FixedCountClient(Client client) {
    this.client = client;
    this.endMs = client.clock().millis();
  }

  /** Must precede all other writes, which would make these too old. */
  void writeHistory() {
    for (int i = SAMPLES; i > 0; i--) {
      List<Sample> sample = List.of(Sample.of(endMs - i * STEP_MS, i));
      byte[] body =
          RemoteWriteRequest.of(
                  IntStream.range(0, SERIES)
                      .mapToObj(key ->
                          new TimeSeries(
                              Map.of(TimeSeries.METRIC_NAME, METRIC, Metric.KEY, "" + key), sample))
                      .toList())
              .body();
      SettingsClient.await(
          "the history is stored", () -> client.anyNode().postSamples(body, DEADLINE), "");
    }
    observed("model", List.of(Integer.toString(SERIES * SAMPLES)));
  }

  @Override
  public void step() throws InterruptedException {
    NodeClient node = client.anyNode();
    try {
      NodeClient.Answer answer =
          node.get(
              "/api/v1/query?time=" + endMs / 1000 + "&query=" + NodeClient.encoded(QUERY),
              "",
              DEADLINE);
      if (answer.isOk()) {
        List<? extends Config> result = answer.json().getConfigList("data.result");
        observed(
            node.name(), result.stream().map(each -> each.getStringList("value").get(1)).toList());
      }
    } catch (IOException e) {
      // The node is down or cut off, so there is no answer to check.
    }
  }

  private void observed(String node, List<String> values) {
    client.observe(node, new Action.Observed(QUERY, values.toString()));
  }
}
