package io.rafttsdb.jepsen.workload;

import io.rafttsdb.client.Consistency;
import io.rafttsdb.client.Matcher;
import io.rafttsdb.client.ReadQuery;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.jepsen.history.Action;
import io.rafttsdb.jepsen.history.History.Operation.Outcome;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;

/**
 * One replica of an HA pair. Like Prometheus, it scrapes at a fixed interval, sends in order and
 * retries until it gets an answer. The replicas die in turn and lose their unsent samples.
 */
final class ReplicaClient implements Worker {

  static final int REPLICAS = 2;

  private static final Duration DEADLINE = Duration.ofSeconds(5);

  /** Each replica dies once per period of this length. */
  private static final long TURN_MS = 40_000;

  private static final long DEAD_MS = 8_000;

  private final int number;
  private final List<NodeHttp> nodes;
  private final ClientRecorder recorder;
  private final InstantSource clock;
  private final RandomGenerator random;
  private final List<Long> unsent = new ArrayList<>();

  /** Timestamp of the next sample, or 0 right after a start. */
  private long dueMs;

  /**
   * @param number the replica's number, counting from 0
   */
  ReplicaClient(
      int number,
      List<NodeHttp> nodes,
      ClientRecorder recorder,
      InstantSource clock,
      RandomGenerator random) {
    this.number = number;
    this.nodes = nodes;
    this.recorder = recorder;
    this.clock = clock;
    this.random = random;
  }

  @Override
  public void step() throws InterruptedException {
    long nowMs = clock.millis();
    if (isDead(nowMs)) {
      unsent.clear();
      dueMs = 0;
      return;
    }
    scrape(nowMs);
    if (unsent.isEmpty()) {
      return;
    }
    NodeHttp node = nodes.get(random.nextInt(nodes.size()));
    List<Long> timesMs = List.copyOf(unsent);
    long startNs = recorder.nowNs();
    WriteCall.Written written =
        node.write().write(ReplicaSeries.request("replica" + number, timesMs), DEADLINE);
    recorder.write(node.name(), new Action.WriteReplica(number, timesMs), startNs, written);
    if (written.outcome() == Outcome.OK || written.isRefused()) {
      unsent.clear();
    }
  }

  private boolean isDead(long nowMs) {
    long sinceDeathMs = (nowMs + number * TURN_MS / REPLICAS) % TURN_MS;
    return sinceDeathMs < DEAD_MS;
  }

  /** Scrapes the samples that are due. The replicas' timestamps are offset from each other. */
  private void scrape(long nowMs) {
    long rhythmMs = Action.WriteReplica.RHYTHM_MS;
    if (dueMs == 0) {
      dueMs = nowMs - nowMs % rhythmMs + rhythmMs + number * rhythmMs / REPLICAS;
    }
    for (; dueMs <= nowMs; dueMs += rhythmMs) {
      unsent.add(dueMs);
    }
  }

  /** The series that two replicas write. A sample's value is its time. */
  static final class ReplicaSeries {

    private static final String METRIC = "jepsen_replicas";
    private static final String CLUSTER = "jepsen";

    private ReplicaSeries() {}

    static RemoteWriteRequest request(String replica, List<Long> timesMs) {
      Map<String, String> labels =
          Map.of(TimeSeries.METRIC_NAME, METRIC, "cluster", CLUSTER, "__replica__", replica);
      List<Sample> samples = timesMs.stream().map(each -> Sample.of(each, each)).toList();
      return RemoteWriteRequest.of(List.of(new TimeSeries(labels, samples)));
    }

    /** Reads the series from a node's local state. */
    static Action read(NodeReader node, Duration deadline)
        throws IOException, InterruptedException {
      ReadQuery query =
          new ReadQuery(
              0, Long.MAX_VALUE / 2, List.of(Matcher.equal(TimeSeries.METRIC_NAME, METRIC)));
      List<Long> timesMs = new ArrayList<>();
      List<String> wrong = new ArrayList<>();
      for (TimeSeries series : node.read(query, Consistency.STALE, deadline).series()) {
        if (!series.labels().equals(Map.of(TimeSeries.METRIC_NAME, METRIC, "cluster", CLUSTER))) {
          wrong.add("nobody writes the series " + series.labels());
        }
        for (Sample sample : series.samples()) {
          if (sample.value() == sample.timestampMs()) {
            timesMs.add(sample.timestampMs());
          } else {
            wrong.add("another value at " + sample);
          }
        }
      }
      return new Action.ReadReplicas(timesMs, wrong);
    }
  }
}
