package io.rafttsdb.jepsen.workload;

import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.Sample;
import io.rafttsdb.jepsen.history.Action;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * Races other clients to write its own value for the same series and timestamp, then reads which
 * value won.
 */
final class DuelClient implements Worker {

  private static final Metric METRIC = new Metric("jepsen_once");
  private static final Duration DEADLINE = Duration.ofSeconds(5);

  /** How long all clients compete for the same key. */
  private static final long PLACE_MS = 1_000;

  private final Client client;
  private final int rival;
  private int written = -1;

  DuelClient(Client client, int rival) {
    this.client = client;
    this.rival = rival;
  }

  @Override
  public void step() throws InterruptedException {
    long place = client.clock().millis() / PLACE_MS;
    int key = (int) (place % Integer.MAX_VALUE);
    NodeClient node = client.anyNode();
    if (key == written) {
      client.read(node, new Action.ReadOnce(key, 0), () -> read(node, key));
      return;
    }
    written = key;
    long value = place * 10 + rival; // no other series has it
    RemoteWriteRequest request =
        METRIC.request(key, List.of(Sample.of(place * PLACE_MS, (double) value)));
    client.write(node, new Action.WriteOnce(key, value), () -> node.write(request, DEADLINE));
  }

  private static Action read(NodeClient node, int key) throws IOException, InterruptedException {
    List<Sample> found = METRIC.read(node, key, DEADLINE);
    return new Action.ReadOnce(key, found.isEmpty() ? 0 : (long) found.getFirst().value());
  }
}
