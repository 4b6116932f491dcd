package io.rafttsdb.jepsen;

import io.rafttsdb.testing.Executable;
import io.rafttsdb.testing.ServerProcess;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** A running component of a real Thanos, on loopback. */
record Thanos(ServerProcess process, URI http, String grpc) {

  static final Executable PROGRAM = Executable.named("thanos", "THANOS_HOME");

  private static final Duration READY_MAX = Duration.ofMinutes(2);

  static Thanos start(Workshop workshop, String component, String... options) {
    URI http = URI.create("http://127.0.0.1:" + workshop.ports().next());
    String grpc = "127.0.0.1:" + workshop.ports().next();
    List<String> command = new ArrayList<>(List.of("" + PROGRAM.orSkip(), component));
    command.addAll(List.of("--http-address=" + http.getAuthority(), "--grpc-address=" + grpc));
    command.addAll(List.of(options));
    Thanos thanos =
        new Thanos(workshop.process(component + "-" + http.getPort(), command), http, grpc);
    thanos.start();
    return thanos;
  }

  private void start() {
    process.start();
    process.await("it is ready", READY_MAX, () -> get("/-/ready").contains("OK"));
  }

  /** Starts Thanos Query, which joins replicas, and waits until it knows its sources. */
  static Thanos query(Workshop workshop, Thanos... sources) {
    List<String> endpoints = Stream.of(sources).map(Thanos::grpc).toList();
    List<String> options = new ArrayList<>(List.of("--query.replica-label=replica"));
    endpoints.forEach(each -> options.add("--endpoint=" + each));
    Thanos query = start(workshop, "query", options.toArray(String[]::new));
    query.process.await(
        "it knows its sources",
        READY_MAX,
        () -> endpoints.stream().allMatch(query.get("/api/v1/stores")::contains));
    return query;
  }

  static String bucketOption(Path directory) {
    return "--objstore.config={type: FILESYSTEM, config: {directory: '" + directory + "'}}";
  }

  void restart() {
    var _ = process.terminate();
    start();
  }

  /** Throws for a status such as 503. */
  private String get(String path) throws IOException {
    try (InputStream body = http.resolve(path).toURL().openStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
