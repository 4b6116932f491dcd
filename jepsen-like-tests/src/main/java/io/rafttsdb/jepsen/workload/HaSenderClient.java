package io.rafttsdb.jepsen.workload;

import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.jepsen.history.Action;
import io.rafttsdb.jepsen.history.Action.View;
import io.rafttsdb.jepsen.history.History.Operation.Outcome;
import io.rafttsdb.jepsen.workload.WriteCall.Written;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * One sender of an HA pair. Like Prometheus, it scrapes at a fixed interval, sends in order and
 * retries until it gets an answer. The senders die in turn and lose their unsent samples.
 */
final class HaSenderClient implements Worker {

  static final int SENDERS = 2;

  private static final Metric METRIC = new Metric("jepsen_replicas");

  /** Of the stored series. A sample's value is its time. */
  private static final Map<String, String> LABELS =
      Map.of(TimeSeries.METRIC_NAME, METRIC.name(), "cluster", "jepsen");

  private static final Duration DEADLINE = Duration.ofSeconds(5);

  /** Each sender dies once per period of this length. */
  private static final long TURN_MS = 40_000;

  private static final long DEAD_MS = 8_000;

  private final int number;
  private final Client client;
  private final List<Long> unsent = new ArrayList<>();

  /** Timestamp of the next sample, or 0 right after a start. */
  private long dueMs;

  /**
   * Two until a request is acknowledged. Of a series with one sample the cluster assumes a scrape
   * interval of ha_failover_timeout, and would wait longer for a dead owner than the checker does.
   */
  private int samplesMin = 2;

  /**
   * @param number the sender's number, counting from 0
   */
  HaSenderClient(Client client, int number) {
    this.client = client;
    this.number = number;
  }

  @Override
  public void step() throws InterruptedException {
    long nowMs = client.clock().millis();
    if (isDead(nowMs)) {
      unsent.clear();
      dueMs = 0;
      return;
    }
    scrape(nowMs);
    if (unsent.size() < samplesMin) {
      return;
    }
    NodeClient node = client.anyNode();
    Action action = new Action.WriteHaSender(number, List.copyOf(unsent));
    Written written = client.write(node, action, () -> node.write(request(), DEADLINE));
    if (written.outcome() == Outcome.OK || written.isRefused()) {
      unsent.clear();
      samplesMin = 1;
    }
  }

  private boolean isDead(long nowMs) {
    long sinceDeathMs = (nowMs + number * TURN_MS / SENDERS) % TURN_MS;
    return sinceDeathMs < DEAD_MS;
  }

  /** Scrapes the samples that are due. The senders' timestamps are offset from each other. */
  private void scrape(long nowMs) {
    long rhythmMs = Action.WriteHaSender.RHYTHM_MS;
    if (dueMs == 0) {
      dueMs = nowMs - nowMs % rhythmMs + rhythmMs + number * rhythmMs / SENDERS;
    }
    for (; dueMs <= nowMs; dueMs += rhythmMs) {
      unsent.add(dueMs);
    }
  }

  private RemoteWriteRequest request() {
    Map<String, String> labels = new HashMap<>(LABELS);
    labels.put("__replica__", "replica" + number);
    List<Sample> samples = unsent.stream().map(each -> Sample.of(each, each)).toList();
    return RemoteWriteRequest.of(List.of(new TimeSeries(labels, samples)));
  }

  /** Reads the series from a node's local state. */
  static Action read(NodeClient node, Duration deadline) throws IOException, InterruptedException {
    List<Long> timesMs = new ArrayList<>();
    List<String> wrong = new ArrayList<>();
    for (TimeSeries series : node.read(METRIC.query(), View.SETTLED, deadline).series()) {
      if (!series.labels().equals(LABELS)) {
        wrong.add("unexpected series " + series.labels());
      }
      for (Sample sample : series.samples()) {
        if (sample.value() == sample.timestampMs()) {
          timesMs.add(sample.timestampMs());
        } else {
          wrong.add("another value at " + sample);
        }
      }
    }
    return new Action.ReadHaPair(timesMs, wrong);
  }
}
