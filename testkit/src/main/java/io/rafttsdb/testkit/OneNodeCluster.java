package io.rafttsdb.testkit;

import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.node.Node;
import io.rafttsdb.node.cluster.identity.StartRefused;
import io.rafttsdb.node.config.ConfigError;
import io.rafttsdb.node.config.ConfigReader;
import io.rafttsdb.node.config.NodeConfig;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ExtensionContext.Store.CloseableResource;

/**
 * A one-node cluster with its directory and a client. JUnit closes it; versions up to 5.12 do so
 * only through the deprecated interface.
 */
@SuppressWarnings("deprecation")
final class OneNodeCluster implements AutoCloseable, CloseableResource {

  /** Another process may take a port that was free a moment ago. */
  private static final int STARTS_MAX = 3;

  private static final Duration READY_MAX = Duration.ofSeconds(60);
  private static final Duration READY_POLL = Duration.ofMillis(20);
  private static final Duration ATTEMPT_MAX = Duration.ofSeconds(10);
  private static final Duration PAUSE_MIN = Duration.ofMillis(10);
  private static final Duration PAUSE_MAX = Duration.ofMillis(50);

  private final Path directory;
  private final Node node;
  private final CompletableFuture<String> failure;
  private final Thread watch;
  private final URI address;
  private final RaftTsdbClient client;

  private OneNodeCluster(Path directory, Node node, CompletableFuture<String> failure) {
    this.directory = directory;
    this.node = node;
    this.failure = failure;
    this.watch = Thread.ofVirtual().name("raft-tsdb-test-node").start(this::awaitEnd);
    this.address = URI.create("http://127.0.0.1:" + node.httpAddress().getPort());
    this.client =
        new RaftTsdbClient(new ClientOptions(List.of(address), ATTEMPT_MAX, PAUSE_MIN, PAUSE_MAX));
  }

  /** Returns when the node takes writes and answers queries. */
  static OneNodeCluster start() {
    for (int start = 1; ; start++) {
      try {
        OneNodeCluster cluster = launch();
        try {
          cluster.awaitReady();
          return cluster;
        } catch (IOException | InterruptedException | RuntimeException e) {
          cluster.stop();
          throw e;
        }
      } catch (IOException | StartRefused | ConfigError e) {
        if (start == STARTS_MAX) {
          throw new IllegalStateException(
              "failed to start the test cluster after " + start + " attempts: " + e.getMessage(),
              e);
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException("interrupted while the cluster was starting", e);
      }
    }
  }

  private static OneNodeCluster launch() throws IOException, StartRefused, ConfigError {
    Path directory = Files.createTempDirectory("raft-tsdb-test-");
    CompletableFuture<String> failure = new CompletableFuture<>();
    try {
      Node node =
          Node.start(
              configuration(directory),
              InstantSource.system(),
              new SecureRandom(),
              (reason, cause) -> failure.complete(cause == null ? reason : reason + ": " + cause));
      return new OneNodeCluster(directory, node, failure);
    } catch (IOException | StartRefused | ConfigError | RuntimeException e) {
      delete(directory);
      throw e;
    }
  }

  private static NodeConfig configuration(Path directory) throws IOException, ConfigError {
    Path file = directory.resolve("node.conf");
    try (ServerSocket http = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        ServerSocket raft = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Files.write(
          file,
          List.of(
              "raft-tsdb.http-address = \"127.0.0.1:" + http.getLocalPort() + "\"",
              "raft-tsdb.raft-address = \"127.0.0.1:" + raft.getLocalPort() + "\"",
              "raft-tsdb.self-monitoring.enabled = false",
              "raft-tsdb.storage.free-bytes-margin = 0"));
    }
    String data = directory.resolve("data").toString();
    return ConfigReader.read(file, Map.of("--storage.tsdb.path", data));
  }

  private void awaitEnd() {
    try {
      failure.complete(node.awaitEnd().reason());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // closed
    }
  }

  private void awaitReady() throws IOException, InterruptedException {
    long start = System.nanoTime();
    while (!isReady()) {
      if (System.nanoTime() - start > READY_MAX.toNanos()) {
        throw new IOException("the node is not ready after " + READY_MAX);
      }
      try {
        String reason = failure.get(READY_POLL.toMillis(), TimeUnit.MILLISECONDS);
        throw new IOException("the node has stopped: " + reason);
      } catch (TimeoutException e) {
        // still running; poll again
      } catch (ExecutionException e) {
        throw new IllegalStateException("unexpected failure while waiting for the node", e);
      }
    }
  }

  private boolean isReady() throws InterruptedException {
    try {
      return client.admin().status(address, ATTEMPT_MAX).ready();
    } catch (IOException e) {
      return false;
    }
  }

  Path directory() {
    return directory;
  }

  URI address() {
    return address;
  }

  RaftTsdbClient client() {
    return client;
  }

  /**
   * Stops the node and removes its directory.
   *
   * @throws IllegalStateException if the node had already stopped by itself during the tests
   */
  @Override
  public void close() {
    boolean failed = failure.isDone();
    try {
      stop();
    } catch (IOException e) {
      throw new UncheckedIOException("removing " + directory, e);
    }
    if (failed) {
      throw new IllegalStateException("the node stopped during the tests: " + failure.join());
    }
  }

  private void stop() throws IOException {
    watch.interrupt();
    client.close();
    node.close();
    delete(directory);
  }

  private static void delete(Path directory) throws IOException {
    List<Path> all;
    try (Stream<Path> files = Files.walk(directory)) {
      all = files.sorted(Comparator.reverseOrder()).toList();
    }
    for (Path each : all) {
      Files.delete(each);
    }
  }
}
