package io.rafttsdb.jepsen.workload;

import com.typesafe.config.Config;
import io.rafttsdb.client.Matcher;
import io.rafttsdb.client.ReadQuery;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.jepsen.history.Action;
import io.rafttsdb.jepsen.history.History.Operation.Outcome;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;

/**
 * Writes its own counter and reads all counters with PromQL. Each read is a stale read on a random
 * node and carries the token from the last response.
 */
final class CounterClient implements Worker {

  private static final String METRIC = "jepsen_counter";
  private static final Duration DEADLINE = Duration.ofSeconds(5);

  private final int key;
  private final int keys;
  private final List<NodeHttp> nodes;
  private final ClientRecorder recorder;
  private final InstantSource clock;
  private final RandomGenerator random;
  private String token = "";
  private long lastMs;

  /**
   * Creates the client that owns counter {@code key}.
   *
   * @param keys the number of counters; keys count from 0
   */
  CounterClient(
      int key,
      int keys,
      List<NodeHttp> nodes,
      ClientRecorder recorder,
      InstantSource clock,
      RandomGenerator random) {
    this.key = key;
    this.keys = keys;
    this.nodes = nodes;
    this.recorder = recorder;
    this.clock = clock;
    this.random = random;
  }

  @Override
  public void step() throws InterruptedException {
    NodeHttp node = nodes.get(random.nextInt(nodes.size()));
    if (random.nextInt(3) == 0) {
      write(node);
    } else {
      int other = random.nextInt(keys);
      recorder.read(node.name(), new Action.ReadCounter(other, 0), () -> read(node, other));
    }
  }

  private void write(NodeHttp node) throws InterruptedException {
    lastMs = Math.max(lastMs + 1, clock.millis());
    RemoteWriteRequest request =
        RemoteWriteRequest.of(List.of(TimeSeries.of(labels(key), lastMs, (double) lastMs)));
    long startNs = recorder.nowNs();
    WriteCall.Written written = node.write().write(request, DEADLINE);
    if (written.outcome() == Outcome.OK) {
      token = written.token();
    }
    recorder.write(node.name(), new Action.WriteCounter(key, lastMs), startNs, written);
  }

  private Action read(NodeHttp node, int other) throws IOException, InterruptedException {
    String query = METRIC + "{key=\"" + other + "\"}";
    NodeHttp.Answer answer =
        node.get(
            "/api/v1/query?consistency=stale&lookback_delta=1d&time="
                + (clock.millis() / 1000 + 60)
                + "&query="
                + NodeHttp.encoded(query),
            token,
            DEADLINE);
    if (!answer.isOk()) {
      throw new IOException(answer.status() + " " + answer.body());
    }
    token = answer.token();
    List<? extends Config> found = answer.json().getConfigList("data.result");
    long value =
        found.isEmpty()
            ? 0
            : (long) Double.parseDouble(found.getFirst().getStringList("value").get(1));
    return new Action.ReadCounter(other, value);
  }

  /** Selects all counters. */
  static ReadQuery query() {
    return new ReadQuery(
        0, Long.MAX_VALUE / 2, List.of(Matcher.equal(TimeSeries.METRIC_NAME, METRIC)));
  }

  private static Map<String, String> labels(int key) {
    return Map.of(TimeSeries.METRIC_NAME, METRIC, "key", Integer.toString(key));
  }
}
