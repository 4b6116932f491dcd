package io.rafttsdb.jepsen.workload;

import com.typesafe.config.Config;
import io.rafttsdb.client.ReadToken;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.Sample;
import io.rafttsdb.jepsen.history.Action;
import io.rafttsdb.jepsen.history.History.Operation.Outcome;
import io.rafttsdb.jepsen.workload.WriteCall.Written;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * Writes its own counter and reads all counters with PromQL. Each read is a stale read on a random
 * node and carries the token of all responses so far.
 */
final class CounterClient implements Worker {

  static final Metric METRIC = new Metric("jepsen_counter");

  /** Each client owns one; keys count from 0. */
  static final int COUNTERS = 3;

  private static final Duration DEADLINE = Duration.ofSeconds(5);

  private final Client client;
  private final int key;
  private ReadToken token = ReadToken.NONE;
  private long lastMs;

  CounterClient(Client client, int key) {
    this.client = client;
    this.key = key;
  }

  @Override
  public void step() throws InterruptedException {
    NodeClient node = client.anyNode();
    if (client.random().nextInt(3) == 0) {
      write(node);
    } else {
      int other = client.random().nextInt(COUNTERS);
      client.read(node, new Action.ReadCounter(other, 0), () -> read(node, other));
    }
  }

  private void write(NodeClient node) throws InterruptedException {
    lastMs = Math.max(lastMs + 1, client.clock().millis());
    long value = lastMs * COUNTERS + key; // no other series has it
    RemoteWriteRequest request = METRIC.request(key, List.of(Sample.of(lastMs, (double) value)));
    Written written =
        client.write(
            node, new Action.WriteCounter(key, value), () -> node.write(request, DEADLINE));
    if (written.outcome() == Outcome.OK) {
      token = token.with(ReadToken.parse(written.token())); // a write names only its shard
    }
  }

  private Action read(NodeClient node, int other) throws IOException, InterruptedException {
    String query =
        "time=" + (client.clock().millis() / 1000 + 60) + "&query=" + METRIC.selector(other);
    NodeClient.Answer answer =
        node.get(
            "/api/v1/query?consistency=stale&lookback_delta=1d&" + query,
            token.toString(),
            DEADLINE);
    if (!answer.isOk()) {
      throw new IOException(answer.status() + " " + answer.body());
    }
    token = token.with(ReadToken.parse(answer.token()));
    List<? extends Config> found = answer.json().getConfigList("data.result");
    long value =
        found.isEmpty()
            ? 0
            : (long) Double.parseDouble(found.getFirst().getStringList("value").get(1));
    return new Action.ReadCounter(other, value);
  }
}
