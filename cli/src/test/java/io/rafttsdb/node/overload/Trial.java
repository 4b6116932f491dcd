package io.rafttsdb.node.overload;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Runs rows one after the other, and starts a new node whenever a row needs one. */
final class Trial implements AutoCloseable {

  private static final Duration PROBE_PAUSE = Duration.ofMillis(100);

  /** Only a node that is stuck takes this long, also on a busy machine. */
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(30);

  private final Path directory;
  private final Map<Setup, IOException> failedSetups = new EnumMap<>(Setup.class);
  private @Nullable Running running;

  private record Running(NodeProcess node, Setup setup, Limits limits, long term) {}

  Trial(Path directory) {
    this.directory = directory;
  }

  /** The worst outcome among the clients, the probes and the state of the node afterwards. */
  Outcome run(Row row, int clients) throws IOException, InterruptedException {
    Running on;
    try {
      on = nodeWith(row.setup());
    } catch (IOException e) {
      Outcome outcome = Outcome.failed(String.valueOf(e.getMessage()));
      print("FAILED", System.nanoTime(), Duration.ZERO, row.name() + " | " + outcome.text());
      return outcome;
    }
    long startNanos = System.nanoTime();
    Duration cpuBefore = cpuTime(on.node);
    List<Outcome> outcomes = runWithProbes(on, row.attempts().apply(on.limits, clients));
    outcomes.add(outcomeOf(() -> stateAfterwards(on)));
    Duration cpu = cpuTime(on.node).minus(cpuBefore);
    Outcome outcome = judge(row, clients, on, Outcome.worst(outcomes));
    print(
        outcome.kind().name(),
        startNanos,
        cpu,
        clients + " x " + row.name() + " | " + outcome.text());
    return outcome;
  }

  private Outcome judge(Row row, int clients, Running on, Outcome worst)
      throws IOException, InterruptedException {
    if (worst.kind() == Outcome.Kind.FAILED) {
      String exitReason = on.node.exitReason();
      close();
      return exitReason.isEmpty() ? worst : Outcome.failed(exitReason);
    }
    if (row.fillsNode()) {
      close();
    }
    return row.mustAnswer() && clients == 1 && worst.kind() != Outcome.Kind.ANSWERED
        ? Outcome.failed("expected an answer, got " + worst.text())
        : worst;
  }

  private Running nodeWith(Setup setup) throws IOException, InterruptedException {
    if (running != null && running.setup == setup) {
      return running;
    }
    close();
    IOException earlier = failedSetups.get(setup);
    if (earlier != null) {
      throw earlier;
    }
    long startNanos = System.nanoTime();
    Duration cpuBefore = NodeProcess.cpuTime(ProcessHandle.current());
    NodeProcess node = new NodeProcess(Files.createTempDirectory(directory, "node"), setup);
    try {
      Limits limits = node.awaitLimits();
      assertThat(Limits.TIMES * limits.readBytes())
          .as("ten times the memory for reads, against the heap")
          .isGreaterThan((long) setup.heapMebibytes << 20);
      setup.load(node, limits, directory);
      running = new Running(node, setup, limits, node.status("term"));
      print("started", startNanos, cpuTime(node).minus(cpuBefore), setup + " with " + limits);
      return running;
    } catch (IOException | RuntimeException | AssertionError e) {
      String exitReason = node.exitReason();
      node.close();
      IOException failure =
          new IOException("failed to set up " + setup + ": " + exitReason + " " + e, e);
      failedSetups.put(setup, failure);
      throw failure;
    }
  }

  private static List<Outcome> runWithProbes(Running on, List<Row.Attempt> attempts)
      throws InterruptedException {
    CountDownLatch done = new CountDownLatch(attempts.size());
    List<CompletableFuture<Outcome>> clients = new ArrayList<>();
    for (Row.Attempt attempt : attempts) {
      clients.add(
          CompletableFuture.supplyAsync(
                  () -> outcomeOf(() -> attempt.run(on.node)), Thread::startVirtualThread)
              .whenComplete((_, _) -> done.countDown()));
    }
    Outcome probes;
    do {
      probes = outcomeOf(() -> probe(on));
    } while (probes.kind() == Outcome.Kind.ANSWERED
        && !done.await(PROBE_PAUSE.toMillis(), TimeUnit.MILLISECONDS));
    if (probes.kind() != Outcome.Kind.ANSWERED) {
      return new ArrayList<>(List.of(probes)); // the clients end with the node
    }
    return new ArrayList<>(clients.stream().map(CompletableFuture::join).toList());
  }

  private static Outcome probe(Running on) throws InterruptedException {
    for (Request request :
        List.of(Request.get("/-/healthy"), QueryRows.instantQuery("GET", on.limits, "small"))) {
      String failure = "meanwhile " + request.target() + " got ";
      try {
        Outcome outcome = Outcome.of(on.node.send(request, PROBE_TIMEOUT));
        if (outcome.kind() != Outcome.Kind.ANSWERED) {
          return Outcome.failed(failure + outcome.text());
        }
      } catch (IOException e) {
        return Outcome.failed(failure + e);
      }
    }
    return Outcome.answered("");
  }

  /** The node still answers, has stayed the leader, and has all its memory for reads back. */
  private static Outcome stateAfterwards(Running on) throws IOException, InterruptedException {
    if (on.node.status("term") != on.term) {
      return Outcome.failed("the node lost its leadership");
    }
    on.node.waitUntil(
        "the memory for reads is released",
        () -> on.node.metric("raft_tsdb_read_memory_bytes") == 0);
    return probe(on);
  }

  /** Of the node and this process together; the times show what the table costs, and where. */
  private static Duration cpuTime(NodeProcess node) {
    return node.cpuTime().plus(NodeProcess.cpuTime(ProcessHandle.current()));
  }

  private static void print(String outcome, long startNanos, Duration cpu, String text) {
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    System.out.printf(
        "%-8s %5.1f s %5.1f s CPU  %s%n",
        outcome, seconds, Math.max(0, cpu.toMillis()) / 1e3, text);
  }

  private static Outcome outcomeOf(Callable<Outcome> work) {
    try {
      return work.call();
    } catch (Exception | AssertionError e) {
      return Outcome.failed(e.toString());
    }
  }

  @Override
  public void close() {
    if (running != null) {
      running.node.close();
      running = null;
    }
  }
}
