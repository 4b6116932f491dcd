package io.rafttsdb.jepsen.workload;

import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.jepsen.history.Action;
import io.rafttsdb.jepsen.history.Action.View;
import io.rafttsdb.jepsen.history.TaggedSeries.Kind;
import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;

/** Writes a series, deletes it half of the time, and reads which series still exist. */
final class DeleteClient implements Worker {

  private static final Metric METRIC = new Metric(Kind.DELETED.metric());
  private static final Duration DEADLINE = Duration.ofSeconds(3);

  private final Client client;
  private final Set<Integer> written;
  private int key;

  /**
   * Creates the only writer of these series.
   *
   * @param written receives the keys of acknowledged series; must be thread-safe
   */
  DeleteClient(Client client, Set<Integer> written) {
    this.client = client;
    this.written = written;
  }

  @Override
  public void step() throws InterruptedException {
    key++;
    Action.WriteTagged write =
        new Action.WriteTagged(Kind.DELETED, key, 1, client.clock().millis());
    if (!TaggedWriter.write(client, write).isOk()) {
      return; // it may still be stored later, also after a delete
    }
    written.add(key);
    if (client.random().nextBoolean()) {
      NodeClient node = client.anyNode();
      String path = "/api/v1/admin/tsdb/delete_series?match%5B%5D=" + METRIC.selector(key);
      client.write(node, new Action.Delete(key), () -> node.change(path, DEADLINE));
    }
    NodeClient node = client.anyNode();
    client.read(
        node,
        new Action.ReadDeleted(Set.of(), View.LINEARIZABLE, Set.of()),
        () -> read(node, written, View.LINEARIZABLE, DEADLINE));
  }

  /** Reads which of the series exist. */
  static Action read(NodeClient node, Set<Integer> keys, View view, Duration deadline)
      throws IOException, InterruptedException {
    Set<Integer> present = new TreeSet<>();
    for (TimeSeries series : node.read(METRIC.query(), view, deadline).series()) {
      if (!series.samples().isEmpty()) {
        present.add(Integer.valueOf(series.labels().getOrDefault("key", "-1")));
      }
    }
    return new Action.ReadDeleted(Set.copyOf(keys), view, present);
  }
}
