package io.rafttsdb.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import io.rafttsdb.node.NodesInProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Prometheus's own reader of blocks. Without it the test is skipped. */
final class Promtool {

  private Promtool() {}

  /** All samples in a copy of a backup, a line each. It writes into and beside that directory. */
  static String dump(Path copy) throws Exception {
    Path home = Path.of(System.getenv().getOrDefault("PROMETHEUS_HOME", ""));
    Path promtool =
        Stream.of("promtool", "bin/promtool")
            .map(home::resolve)
            .filter(Files::isExecutable)
            .findFirst()
            .orElseGet(() -> abort("no promtool in PROMETHEUS_HOME"));

    Files.createDirectory(copy.resolve("wal"));
    Path out = copy.resolveSibling("dump");
    Process process =
        new ProcessBuilder(promtool.toString(), "tsdb", "dump", copy.toString())
            .redirectErrorStream(true)
            .redirectOutput(out.toFile())
            .start();
    try {
      assertThat(process.waitFor(NodesInProcess.LIMIT)).isTrue();
    } finally {
      process.destroyForcibly();
    }
    return Files.readString(out);
  }
}
