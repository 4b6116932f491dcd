package io.rafttsdb.jepsen.workload;

import io.rafttsdb.jepsen.NodeProcess;
import io.rafttsdb.jepsen.history.Action;
import io.rafttsdb.jepsen.history.Operation;
import io.rafttsdb.jepsen.history.Outcome;
import io.rafttsdb.jepsen.history.Recorder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/** Measures the resource usage of node processes through {@code /proc}. */
record Usage(Recorder recorder) {

  private static final int DESCRIPTORS_MAX = 600;
  private static final int LINES_PER_MINUTE_MAX = 600;

  /** The nodes' heap and direct memory limits, plus 256 MiB for everything else. */
  private static final int MEMORY_MAX_MIB = 320 + 192 + 256;

  /** How long an aborted query or transfer may keep a file open. */
  private static final Duration RELEASE_MAX = Duration.ofSeconds(60);

  private static final double NS_PER_MINUTE = 60e9;

  void measure(List<NodeProcess> nodes) throws IOException {
    for (NodeProcess node : nodes) {
      Path process = Path.of("/proc", Long.toString(node.pid()));
      add(node, "deleted files still in use", awaitFewestDeleted(process), 0);
      add(node, "open files and connections", descriptors(process).size(), DESCRIPTORS_MAX);
      add(node, "MiB of memory", anonymousMib(process), MEMORY_MAX_MIB);
      double minutes = recorder.nowNs() / NS_PER_MINUTE;
      long lines = (long) (node.output().lines().count() / Math.max(1, minutes));
      add(node, "lines logged a minute", lines, LINES_PER_MINUTE_MAX);
    }
  }

  private void add(NodeProcess node, String subject, long value, long max) {
    long nowNs = recorder.nowNs();
    Action measured = new Action.Measured(subject, value, max);
    recorder.add(new Operation("observer", measured, Outcome.OK, nowNs, nowNs, node.name(), ""));
  }

  private static long awaitFewestDeleted(Path process) throws IOException {
    try {
      Awaitility.await().atMost(RELEASE_MAX).until(() -> deleted(process).isEmpty());
    } catch (ConditionTimeoutException e) {
      System.out.println("deleted, and still in use: " + deleted(process));
    }
    return deleted(process).size();
  }

  /** Deleted data files that the node still has open or mapped. */
  private static List<String> deleted(Path process) throws IOException {
    try (Stream<String> maps = Files.lines(process.resolve("maps"))) {
      return Stream.concat(descriptors(process).stream(), maps)
          .filter(line -> line.contains("/data/") && line.endsWith("(deleted)"))
          .toList();
    }
  }

  private static List<String> descriptors(Path process) throws IOException {
    try (Stream<Path> open = Files.list(process.resolve("fd"))) {
      return open.map(Usage::target).toList();
    }
  }

  private static String target(Path descriptor) {
    try {
      return Files.readSymbolicLink(descriptor).toString();
    } catch (IOException e) {
      return "closed meanwhile";
    }
  }

  private static long anonymousMib(Path process) throws IOException {
    try (Stream<String> status = Files.lines(process.resolve("status"))) {
      String line = status.filter(each -> each.startsWith("RssAnon:")).findFirst().orElseThrow();
      return Long.parseLong(line.replaceAll("\\D", "")) >> 10;
    }
  }
}
