package io.rafttsdb.testing;

import static org.junit.jupiter.api.Assumptions.abort;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Prometheus's own tool for blocks, rules and configuration files. */
public record Promtool(Path program) {

  public static final Executable PROGRAM =
      Executable.named("promtool", "PROMETHEUS_HOME").from("Debian: prometheus");

  public static Optional<Promtool> find() {
    return PROGRAM.path().map(Promtool::new);
  }

  public static Promtool orSkip() {
    return new Promtool(PROGRAM.orSkip());
  }

  /** The one in PROMETHEUS_HOME and the one on the PATH, which is often older. */
  public static List<Promtool> allOrSkip() {
    return Stream.concat(Stream.of(PROGRAM.orSkip()), Executable.onPath("promtool").path().stream())
        .distinct()
        .map(Promtool::new)
        .toList();
  }

  public static Promtool version3OrSkip() throws IOException {
    for (Promtool promtool : allOrSkip()) {
      if (promtool.isVersion3()) {
        return promtool;
      }
    }
    return abort("no promtool 3 in PROMETHEUS_HOME or on the PATH");
  }

  public boolean isVersion3() throws IOException {
    return run("--version").contains("promtool, version 3");
  }

  /** Returns what it printed, and fails unless it exits with 0. */
  public String run(String... arguments) throws IOException {
    return ServerProcess.outputOf(
        Stream.concat(Stream.of(program.toString()), Stream.of(arguments)).toList());
  }

  /** All samples in a directory of blocks, one per line. Writes into that directory. */
  public String dump(Path blocks) throws IOException {
    Files.createDirectories(blocks.resolve("wal")); // promtool fails without it
    return run("tsdb", "dump", blocks.toString());
  }

  public void createBlocks(Path openMetrics, Path blocks) throws IOException {
    run("tsdb", "create-blocks-from", "openmetrics", openMetrics.toString(), blocks.toString());
  }
}
