package io.rafttsdb.jepsen.workload;

import io.rafttsdb.client.Consistency;
import io.rafttsdb.client.Matcher;
import io.rafttsdb.client.RawSamples;
import io.rafttsdb.client.ReadQuery;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.jepsen.history.Action;
import io.rafttsdb.jepsen.history.Action.View;
import io.rafttsdb.jepsen.history.History.Operation.Outcome;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/** Writes a series, deletes it half of the time, and reads which series still exist. */
final class DeleteClient implements Worker {

  private static final Duration DEADLINE = Duration.ofSeconds(3);

  private final List<DuelClient.Node> nodes;
  private final Set<Integer> written;
  private final ClientRecorder recorder;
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
      ClientRecorder recorder,
      InstantSource clock,
      RandomGenerator random) {
    this.nodes = nodes;
    this.written = written;
    this.recorder = recorder;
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
    recorder.read(
        node.http().name(),
        new Action.ReadDeleted(Set.of(), View.LINEARIZABLE, Set.of()),
        () -> DeletedSeries.read(node.reader(), written, View.LINEARIZABLE, DEADLINE));
  }

  private DuelClient.Node any() {
    return nodes.get(random.nextInt(nodes.size()));
  }

  private void delete(NodeHttp node) throws InterruptedException {
    long startNs = recorder.nowNs();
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
    recorder.write(node.name(), new Action.Delete(key), startNs, done);
  }

  @Override
  public void close() {
    nodes.forEach(node -> node.reader().close());
  }

  /** Series that are written once, and half of which are then deleted. */
  static final class DeletedSeries {

    private static final String METRIC = "jepsen_deleted";
    private static final int SAMPLES = 5;

    private DeletedSeries() {}

    static RemoteWriteRequest request(int key, long timeMs) {
      Map<String, String> labels =
          Map.of(TimeSeries.METRIC_NAME, METRIC, "key", Integer.toString(key));
      List<Sample> samples =
          IntStream.range(0, SAMPLES).mapToObj(i -> Sample.of(timeMs + i, i)).toList();
      return RemoteWriteRequest.of(List.of(new TimeSeries(labels, samples)));
    }

    static String selector(int key) {
      return METRIC + "{key=\"" + key + "\"}";
    }

    /** Reads which of the series exist. */
    static Action read(NodeReader node, Set<Integer> keys, View view, Duration deadline)
        throws IOException, InterruptedException {
      Consistency consistency =
          view == View.LINEARIZABLE ? Consistency.LINEARIZABLE : Consistency.STALE;
      ReadQuery query =
          new ReadQuery(
              0, Long.MAX_VALUE / 2, List.of(Matcher.equal(TimeSeries.METRIC_NAME, METRIC)));
      RawSamples found = node.read(query, consistency, deadline);
      Set<Integer> present = new TreeSet<>();
      found.series().stream()
          .filter(series -> !series.samples().isEmpty())
          .forEach(
              series -> present.add(Integer.valueOf(series.labels().getOrDefault("key", "-1"))));
      return new Action.ReadDeleted(Set.copyOf(keys), view, present);
    }
  }
}
