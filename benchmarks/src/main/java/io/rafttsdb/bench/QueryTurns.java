package io.rafttsdb.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;

/** The turns that one system has had at one query. A turn repeats a quick query. */
final class QueryTurns {

  private static final int REPEATS_MAX = 10;
  private static final double TURN_MS = 100;

  /** Linux adds a thread's time to its process at the next tick, or when the thread stops. */
  private static final long TICK_MS = 10;

  /** How long a server may overrun its time-out before the connection is closed. */
  private static final Duration GRACE = Duration.ofSeconds(2);

  /** The means of one turn. */
  record Times(double cpuMs, double wallMs) {}

  private final RunningContender system;
  private final String target;
  private final Duration timeout;
  private final List<Times> measured = new ArrayList<>();
  private double spentMs;
  private double lastMs;
  private byte[] answer = {};
  private String failure = "";
  private boolean isTimedOut;

  QueryTurns(RunningContender system, String target, Duration timeout) {
    this.system = system;
    this.target = target + "&timeout=" + timeout.toSeconds() + "s";
    this.timeout = timeout;
  }

  /** Whether that many more turns would end within a limit on all turns together. */
  boolean hasTimeFor(int turns, Duration limit) {
    return spentMs + turns * lastMs <= limit.toMillis();
  }

  void warmUp() throws IOException, InterruptedException {
    var _ = turn();
  }

  void measure() throws IOException, InterruptedException {
    turn().ifPresent(measured::add);
  }

  /** A query that has failed is not asked again. */
  private Optional<Times> turn() throws IOException, InterruptedException {
    if (!isAnswered()) {
      return Optional.empty();
    }
    ProcessTree tree = system.tree();
    long startNanos = System.nanoTime();
    try (HttpConnection connection = new HttpConnection(system.url())) {
      connection.limitSilence(timeout.plus(GRACE));
      Map<String, Long> before = tree.threadCpuNanos();
      startNanos = System.nanoTime();
      int repeats = 0;
      do {
        answer = connection.get(target);
        lastMs = (System.nanoTime() - startNanos) / 1e6;
      } while (++repeats < REPEATS_MAX && lastMs < TURN_MS);
      spentMs += lastMs;
      TimeUnit.MILLISECONDS.sleep(TICK_MS);
      return Optional.of(new Times(tree.cpuNanosSince(before) / 1e6 / repeats, lastMs / repeats));
    } catch (IOException e) {
      // VictoriaMetrics rounds its deadline down to a second.
      isTimedOut = System.nanoTime() - startNanos >= timeout.minusSeconds(1).toNanos();
      failure =
          isTimedOut
              ? "no answer within " + timeout.toSeconds() + " s"
              : e.toString().replace(target, "").replaceAll("\\s+", " ");
      if (system
          .isAlive()) { // it may still be working on the query, and would slow the next system
        QueriesBenchmark.awaitRest(system.contender(), tree);
      }
      return Optional.empty();
    }
  }

  boolean isAnswered() {
    return failure.isEmpty();
  }

  String failure() {
    return failure;
  }

  byte[] answer() {
    return answer;
  }

  double median(ToDoubleFunction<Times> figure) {
    double[] sorted = measured.stream().mapToDouble(figure).sorted().toArray();
    return (sorted[sorted.length / 2] + sorted[(sorted.length - 1) / 2]) / 2;
  }

  String cell() {
    if (!isAnswered()) {
      return isTimedOut ? "over " + timeout.toSeconds() + " s" : "refused";
    }
    return String.format(Locale.ROOT, "%,.1f / %,.1f", median(Times::cpuMs), median(Times::wallMs));
  }
}
