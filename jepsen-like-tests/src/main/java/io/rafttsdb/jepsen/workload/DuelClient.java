package io.rafttsdb.jepsen.workload;

import io.rafttsdb.client.Consistency;
import io.rafttsdb.client.Matcher;
import io.rafttsdb.client.ReadQuery;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.jepsen.history.Action;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;

/**
 * Races other clients to write its own value for the same series and timestamp, then reads which
 * value won.
 */
final class DuelClient implements Worker {

  private static final String METRIC = "jepsen_once";
  private static final Duration DEADLINE = Duration.ofSeconds(5);

  /** How long all clients compete for the same key. */
  private static final long PLACE_MS = 1_000;

  /** A node, to write to and to read from. */
  record Node(NodeHttp http, NodeReader reader) {}

  private final long value;
  private final List<Node> nodes;
  private final ClientRecorder recorder;
  private final InstantSource clock;
  private final RandomGenerator random;
  private int written = -1;

  DuelClient(
      long value,
      List<Node> nodes,
      ClientRecorder recorder,
      InstantSource clock,
      RandomGenerator random) {
    this.value = value;
    this.nodes = nodes;
    this.recorder = recorder;
    this.clock = clock;
    this.random = random;
  }

  @Override
  public void step() throws InterruptedException {
    long place = clock.millis() / PLACE_MS;
    int key = (int) (place % Integer.MAX_VALUE);
    Node node = nodes.get(random.nextInt(nodes.size()));
    if (key == written) {
      recorder.read(node.http().name(), new Action.ReadOnce(key, 0), () -> read(node, key));
      return;
    }
    written = key;
    TimeSeries series = TimeSeries.of(labels(key), place * PLACE_MS, (double) value);
    RemoteWriteRequest request = RemoteWriteRequest.of(List.of(series));
    long startNs = recorder.nowNs();
    WriteCall.Written answer = node.http().write().write(request, DEADLINE);
    recorder.write(node.http().name(), new Action.WriteOnce(key, value), startNs, answer);
  }

  private static Action read(Node node, int key) throws IOException, InterruptedException {
    ReadQuery query =
        new ReadQuery(
            0,
            Long.MAX_VALUE / 2,
            List.of(
                Matcher.equal(TimeSeries.METRIC_NAME, METRIC),
                Matcher.equal("key", Integer.toString(key))));
    List<TimeSeries> found = node.reader().read(query, Consistency.LINEARIZABLE, DEADLINE).series();
    long value =
        found.isEmpty() || found.getFirst().samples().isEmpty()
            ? 0
            : (long) found.getFirst().samples().getFirst().value();
    return new Action.ReadOnce(key, value);
  }

  private static Map<String, String> labels(int key) {
    return Map.of(TimeSeries.METRIC_NAME, METRIC, "key", Integer.toString(key));
  }

  @Override
  public void close() {
    nodes.forEach(node -> node.reader().close());
  }
}
