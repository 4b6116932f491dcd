package io.rafttsdb.bench;

import io.rafttsdb.bench.ThreadCpu.Kind;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/**
 * {@code benchmarks/run rest}: the cost of {@code ./raft-tsdb demo} while nobody uses it. Its nodes
 * still store their own metrics and evaluate the shipped alerts.
 */
final class RestBenchmark {

  /** The minutes that are measured, counted from 1: the JIT compiler has less to do with time. */
  private static final List<Integer> MINUTES = List.of(3, 6);

  private static final Duration MINUTE = Duration.ofMinutes(1);

  private static final List<Kind> KINDS =
      List.of(
          ThreadCpu.JIT,
          ThreadCpu.GC,
          new Kind("HTTP: nodes poll each other", "peers|HttpClient-.*|http-.*|ForkJoinPool-.*"),
          new Kind(
              "Ratis: heartbeats, timers, log", "grpc-.*|.*@.*|JvmPause.*|.*-server-.*|timer.*"),
          new Kind(
              "polling for due work",
              ".*-(duties|leader|blocks|version|watch|check|flush)|shard-members|starts|join"),
          new Kind("measuring free disk and CPU waits", "disk|cpu-wait"),
          new Kind("alerts and own metrics", ".*rules.*|self-monitor|query-helper.*|.*-batcher"),
          ThreadCpu.OTHER);

  private RestBenchmark() {}

  public static void main(String[] arguments) throws IOException, InterruptedException {
    String port = Integer.toString(RunningContender.freePort());
    long startNanos = System.nanoTime();
    Process demo =
        new ProcessBuilder(Contender.RaftTsdb.LAUNCHER.toString(), "demo", "--port", port)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try {
      for (int minute : MINUTES) {
        System.out.println("waiting for minute " + minute + " ...");
        long waitNanos = startNanos + (minute - 1) * MINUTE.toNanos() - System.nanoTime();
        if (demo.waitFor(waitNanos, TimeUnit.NANOSECONDS)) {
          throw new IllegalStateException("the demo ended with code " + demo.exitValue());
        }
        measure(new ProcessTree(List.of(demo.toHandle())), minute);
      }
    } finally {
      demo.destroy();
      demo.waitFor();
    }
  }

  private static void measure(ProcessTree tree, int minute)
      throws IOException, InterruptedException {
    double secondsPerPercent = MINUTE.toSeconds() / 100.0;
    double cpuBefore = tree.cpuSeconds();
    ThreadCpu before = ThreadCpu.of(tree);
    Thread.sleep(MINUTE);
    ThreadCpu after = ThreadCpu.of(tree);
    System.out.printf(
        Locale.ROOT,
        "minute %d: %.1f %% of a core, %,.0f MiB resident%n",
        minute,
        (tree.cpuSeconds() - cpuBefore) / secondsPerPercent,
        tree.rssMib());
    System.out.print(after.since(before, KINDS, secondsPerPercent, "% of a core"));
  }
}
