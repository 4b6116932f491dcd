package io.rafttsdb.cli.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.config.MemberAddress;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** One node of the demo: a child process with the same JVM, options and class path. */
record NodeProcess(MemberAddress member, Path log, Process process) {

  private static final String MAIN_CLASS = "io.rafttsdb.cli.RaftTsdb";
  private static final int TAIL_BYTES = 16 << 10;
  private static final int LAST_LINES = 12;

  /**
   * The share of the machine's memory for all heaps together. Three JVMs take as much by default.
   */
  private static final int HEAPS_PERCENT = 75;

  /** Starts the node and appends its output to its log. */
  static NodeProcess start(MemberAddress member, DemoLayout layout) throws IOException {
    Path configuration = layout.configuration(member);
    Path log = layout.log(member);
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    if (layout.members().size() > 3) { // first, so that the user's options override it
      command.add("-XX:MaxRAMPercentage=" + HEAPS_PERCENT / layout.members().size());
    }
    command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), MAIN_CLASS));
    command.addAll(List.of("server", "--config", configuration.toString()));
    command.addAll(List.of("--parent", Long.toString(ProcessHandle.current().pid())));
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
            .start();
    process.getOutputStream().close();
    return new NodeProcess(member, log, process);
  }

  /** Waits for the process to exit, and kills it after {@code limit}. */
  void awaitEnd(Duration limit) throws InterruptedException {
    if (!process.waitFor(limit)) {
      process.destroyForcibly().waitFor();
    }
  }

  List<String> lastLines() {
    try (RandomAccessFile file = new RandomAccessFile(log.toFile(), "r")) {
      long start = Math.max(0, file.length() - TAIL_BYTES);
      byte[] tail = new byte[(int) (file.length() - start)];
      file.seek(start);
      file.readFully(tail);
      List<String> lines = new String(tail, UTF_8).lines().toList();
      return lines.subList(Math.max(0, lines.size() - LAST_LINES), lines.size());
    } catch (IOException e) {
      return List.of("(" + log + " can't be read: " + e.getMessage() + ")");
    }
  }
}
