package io.rafttsdb.testing;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** A real Prometheus server on loopback. */
public final class PrometheusProcess extends ServerProcess {

  public static final Executable PROGRAM =
      Executable.named("prometheus", "PROMETHEUS_HOME").from("Debian: prometheus");

  private static final Duration READY_MAX = Duration.ofMinutes(2);

  private final URI http;

  /**
   * Starts nothing yet. The process and its log are named after the configuration file.
   *
   * @param command the program and its other flags
   */
  public PrometheusProcess(List<String> command, Path config, Path data, int port) {
    super(
        name(config),
        command(command, config, data, port),
        config.resolveSibling(name(config) + ".log"));
    this.http = URI.create("http://127.0.0.1:" + port);
  }

  private static String name(Path config) {
    return String.valueOf(config.getFileName()).replace(".yml", "");
  }

  /** Adds the flags that every server needs. */
  public static List<String> command(List<String> command, Path config, Path data, int port) {
    List<String> all = new ArrayList<>(command);
    all.add("--config.file=" + config);
    all.add("--storage.tsdb.path=" + data);
    all.add("--web.listen-address=127.0.0.1:" + port);
    return all;
  }

  /** Starts a server on a free port, with its configuration and log in the data directory. */
  public static PrometheusProcess startOn(Path program, Path data, String yaml, String... flags)
      throws IOException {
    Path config = Files.writeString(Files.createDirectories(data).resolve("prometheus.yml"), yaml);
    List<String> command = new ArrayList<>(List.of(flags));
    command.addFirst(program.toString());
    PrometheusProcess server = new PrometheusProcess(command, config, data, FreePorts.next());
    server.start();
    return server;
  }

  /** The program, if it is version 3.5 or later. */
  public static Path recentOrSkip() throws IOException {
    Path program = PROGRAM.orSkip();
    String version = outputOf(List.of(program.toString(), "--version")).split("\n", 2)[0];
    assumeTrue(
        version.matches("prometheus, version 3\\.([5-9]|[1-9][0-9])\\..*"),
        "expected Prometheus 3.5 or later, found " + version);
    return program;
  }

  /** Returns once the server is ready. */
  @Override
  public void start() {
    super.start();
    try {
      await(
          "it is ready",
          READY_MAX,
          () -> {
            try (InputStream _ = http.resolve("/-/ready").toURL().openStream()) {
              return true; // a 503 throws
            }
          });
    } catch (AssertionError e) {
      close();
      throw e;
    }
  }

  public URI http() {
    return http;
  }
}
