package io.rafttsdb.bench;

import io.rafttsdb.bench.ThreadCpu.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/**
 * {@code benchmarks/run rest}: the cost of {@code ./raft-tsdb demo} while nobody uses it. Its nodes
 * still store their own metrics and evaluate the shipped alerts. The version in {@code
 * BASELINE_HOME}, if any, runs at the same time.
 */
final class RestBenchmark {

  /** The minutes that are measured, counted from 1: the JIT compiler has less to do with time. */
  private static final List<Integer> MINUTES = List.of(3, 6);

  private static final int NODES = 3;

  /** Of the first node; the others, and then those of the baseline, follow. */
  private static final int PORT = 24_000;

  private static final Duration MINUTE = Duration.ofMinutes(1);

  private static final List<Kind> KINDS =
      List.of(
          ThreadCpu.JIT,
          ThreadCpu.GC,
          new Kind("HTTP: nodes poll each other", "peers|HttpClient-.*|http-.*|ForkJoinPool-.*"),
          new Kind(
              "Ratis: heartbeats, timers, log", "grpc-.*|.*@.*|JvmPause.*|.*-server-.*|timer.*"),
          new Kind(
              "looking for due work",
              ".*-(duties|leader|blocks|version|watch|check|digests|flush)|shard-members|starts|join"),
          new Kind("measuring free disk and CPU waits", "disk|cpu-wait"),
          new Kind("alerts and own metrics", ".*rules.*|self-monitor|query-helper.*|.*-batcher"),
          ThreadCpu.OTHER);

  private RestBenchmark() {}

  private record Demo(String name, Process process) {}

  /** What a demo's processes have used so far. */
  private record Usage(Demo demo, ThreadCpu threads, double nodesSeconds, double demoSeconds) {
    static Usage of(Demo demo) throws IOException {
      ProcessTree nodes = new ProcessTree(demo.process.children().toList());
      if (nodes.roots().size() != NODES) {
        throw new IllegalStateException(
            demo.name + ": expected " + NODES + " running nodes, found " + nodes.roots().size());
      }
      Duration own = demo.process.info().totalCpuDuration().orElseThrow();
      return new Usage(demo, ThreadCpu.of(nodes), nodes.cpuSeconds(), own.toMillis() / 1e3);
    }
  }

  public static void main(String[] arguments) throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    List<Demo> demos = new ArrayList<>();
    try {
      demos.add(start("this version", Contender.RaftTsdb.LAUNCHER, PORT));
      String baseline = System.getenv("BASELINE_HOME");
      if (baseline != null) {
        demos.add(start("baseline", Path.of(baseline, "raft-tsdb"), PORT + NODES));
      }
      Process first = demos.getFirst().process;
      for (int minute : MINUTES) {
        System.out.println("waiting for minute " + minute + " ...");
        long waitNanos = startNanos + (minute - 1) * MINUTE.toNanos() - System.nanoTime();
        if (first.waitFor(waitNanos, TimeUnit.NANOSECONDS)) {
          throw new IllegalStateException("the demo exited with code " + first.exitValue());
        }
        measure(demos, minute);
      }
    } finally {
      demos.forEach(demo -> demo.process.destroy());
      for (Demo demo : demos) {
        demo.process.waitFor();
      }
    }
  }

  private static Demo start(String name, Path launcher, int port) throws IOException {

    return new Demo(
        name,
        new ProcessBuilder(launcher.toString(), "demo", "--port", Integer.toString(port))
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start());
  }

  private static List<Usage> usages(List<Demo> demos) throws IOException {
    List<Usage> usages = new ArrayList<>();
    for (Demo demo : demos) {
      usages.add(Usage.of(demo));
    }
    return usages;
  }

  private static void measure(List<Demo> demos, int minute)
      throws IOException, InterruptedException {
    List<Usage> before = usages(demos);
    Thread.sleep(MINUTE);
    List<Usage> after = usages(demos);
    for (int i = 0; i < demos.size(); i++) {
      report(minute, before.get(i), after.get(i));
    }
    if (demos.size() > 1) {
      System.out.printf(
          Locale.ROOT,
          "minute %d: the nodes take %.2f of the baseline's CPU time%n",
          minute,
          (after.getFirst().nodesSeconds - before.getFirst().nodesSeconds)
              / (after.getLast().nodesSeconds - before.getLast().nodesSeconds));
    }
  }

  private static void report(int minute, Usage before, Usage after)
      throws IOException, InterruptedException {
    double secondsPerPercent = MINUTE.toSeconds() / 100.0;
    System.out.printf(
        Locale.ROOT,
        "minute %d, %s: three nodes %.2f %% of a core, %,.0f MiB resident; the demo %.2f %%%n",
        minute,
        after.demo.name,
        (after.nodesSeconds - before.nodesSeconds) / secondsPerPercent,
        after.threads.tree().rssMib(),
        (after.demoSeconds - before.demoSeconds) / secondsPerPercent);
    System.out.print(after.threads.since(before.threads, KINDS, secondsPerPercent, "% of a core"));
  }
}
