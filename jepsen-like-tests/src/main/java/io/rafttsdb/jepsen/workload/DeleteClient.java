package io.rafttsdb.jepsen.workload;

import io.rafttsdb.jepsen.history.Action;
import io.rafttsdb.jepsen.history.Outcome;
import io.rafttsdb.jepsen.history.View;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;

/** Writes a series, deletes it half of the time, and reads which series still exist. */
final class DeleteClient implements Worker {

  private static final Duration DEADLINE = Duration.ofSeconds(3);

  private final List<DuelClient.Node> nodes;
  private final Set<Integer> written;
  private final Told told;
  private final InstantSource clock;
  private final RandomGenerator random;
  private int key;

  /**
   * Creates the only writer of these series.
   *
   * @param written receives the keys of acknowledged series; must be thread-safe
   */
  DeleteClient(
      List<DuelClient.Node> nodes,
      Set<Integer> written,
      Told told,
      InstantSource clock,
      RandomGenerator random) {
    this.nodes = nodes;
    this.written = written;
    this.told = told;
    this.clock = clock;
    this.random = random;
  }

  @Override
  public void step() throws InterruptedException {
    key++;
    WriteCall.Written answer =
        any().http().write().write(DeletedSeries.request(key, clock.millis()), DEADLINE);
    if (answer.outcome() != Outcome.OK) {
      return; // it may still be stored later, also after a delete
    }
    written.add(key);
    if (random.nextBoolean()) {
      delete(any().http());
    }
    DuelClient.Node node = any();
    told.read(
        node.http().name(),
        new Action.ReadDeleted(Set.of(), View.LINEARIZABLE, Set.of()),
        () -> DeletedSeries.read(node.reader(), written, View.LINEARIZABLE, DEADLINE));
  }

  private DuelClient.Node any() {
    return nodes.get(random.nextInt(nodes.size()));
  }

  private void delete(NodeHttp node) throws InterruptedException {
    long startNs = told.recorder().nowNs();
    WriteCall.Written done;
    try {
      String path =
          "/api/v1/admin/tsdb/delete_series?match[]="
              + NodeHttp.encoded(DeletedSeries.selector(key));
      NodeHttp.Answer answer = node.post(path.replace("[]", "%5B%5D"), DEADLINE);
      done =
          new WriteCall.Written(
              answer.isOk() ? Outcome.OK : Outcome.INFO, answer.status() + " " + answer.body(), "");
    } catch (IOException e) {
      done = new WriteCall.Written(Outcome.INFO, e.toString(), "");
    }
    told.write(node.name(), new Action.Delete(key), startNs, done);
  }

  @Override
  public void close() {
    nodes.forEach(node -> node.reader().close());
  }
}
