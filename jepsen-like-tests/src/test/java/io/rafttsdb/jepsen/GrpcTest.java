package io.rafttsdb.jepsen;

import static io.rafttsdb.node.http.GrpcClient.framed;
import static io.rafttsdb.node.http.GrpcClient.framedAsCompressed;
import static io.rafttsdb.node.http.GrpcClient.gzip;
import static io.rafttsdb.node.ingest.otlp.OtlpEndpoint.GRPC_METHOD;
import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.api.metrics.LongGauge;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.autoconfigure.AutoConfiguredOpenTelemetrySdk;
import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.Consistency;
import io.rafttsdb.client.Credentials;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.Sample;
import io.rafttsdb.node.http.GrpcClient;
import io.rafttsdb.node.security.Authorities;
import io.rafttsdb.testing.Executable;
import io.rafttsdb.testing.Nightly;
import io.rafttsdb.testing.ServerProcess;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * OTLP over gRPC into real nodes with 256 MiB of heap: from OpenTelemetry's Java SDK and k6, as
 * docs/senders.md sets them up, and from a client that sends bad messages.
 */
@Nightly
class GrpcTest {

  private static final Duration LIMIT = Duration.ofMinutes(3);
  private static final Executable K6 = Executable.named("k6", "K6_HOME").from("conda-forge: k6");
  private static final int ITERATIONS = 25;

  @RegisterExtension final Workshop workshop = new Workshop();

  @Test
  void theJavaSdkNeedsOnlyAnAddress() throws Exception {
    NodeProcess node = workshop.cluster(1).start().node(1);
    try (OpenTelemetrySdk sdk = sdk(Map.of("otel.exporter.otlp.endpoint", "" + node.http()))) {
      sdk.getTracer("shop").spanBuilder("refused, which must not matter").startSpan().end();
      sdk.getMeter("shop").counterBuilder("orders").build().add(5);
    }
    assertThat(values(workshop.use(node.onlyClient()), "orders_total")).endsWith(5.0);
    assertCalled(node);
  }

  @Test
  void k6Delivers() throws Exception {
    Path program = K6.orSkip();
    NodeProcess node = workshop.cluster(1).start().node(1);
    runK6(program, node.http().getAuthority(), "K6_OTEL_GRPC_EXPORTER_INSECURE=true");
    assertK6Stored(workshop.use(node.onlyClient()));
    assertCalled(node);
  }

  /** Under TLS it offers only HTTP/2, unlike the Java SDK. */
  @Test
  void k6DeliversAsAUserThroughTheBalancer() throws Exception {
    Path program = K6.orSkip();
    BalancedCluster cluster = new BalancedCluster(1);
    runK6(
        program,
        cluster.front.getAuthority(),
        "K6_OTEL_TLS_CERTIFICATE=" + cluster.authority,
        "K6_OTEL_HEADERS=Authorization=Bearer " + cluster.secret);
    assertK6Stored(cluster.client());
  }

  @Test
  void theJavaSdkLosesNothingThroughTheBalancerInARollingRestart() throws Exception {
    BalancedCluster cluster = new BalancedCluster(3);
    AtomicBoolean isDone = new AtomicBoolean();
    List<AtomicInteger> exports = new ArrayList<>();
    List<FutureTask<Void>> senders = new ArrayList<>();
    // Several, so that the balancer gives each node some.
    for (int i = 0; i < 6; i++) {
      OpenTelemetrySdk sdk =
          workshop.use(
              sdk(
                  Map.of(
                      "otel.exporter.otlp.endpoint",
                      "" + cluster.front,
                      "otel.exporter.otlp.certificate",
                      "" + cluster.authority,
                      "otel.exporter.otlp.headers",
                      "Authorization=Bearer%20" + cluster.secret,
                      "otel.service.name",
                      "shop" + i,
                      "otel.metric.export.interval",
                      "1h", // only the exports below
                      "otel.exporter.otlp.compression",
                      i % 2 == 0 ? "none" : "gzip")));
      LongGauge gauge = sdk.getMeter("shop").gaugeBuilder("export" + i).ofLongs().build();
      AtomicInteger count = new AtomicInteger();
      exports.add(count);
      senders.add(new FutureTask<>(() -> exportUntil(isDone, sdk, gauge, count), null));
      Thread.ofPlatform().daemon().start(senders.getLast());
    }
    try {
      awaitMore(exports);
      for (int node = 0; node < 3; node++) {
        cluster.restart(node);
        awaitMore(exports);
      }
    } finally {
      isDone.set(true);
    }
    RaftTsdbClient client = cluster.client();
    for (int i = 0; i < senders.size(); i++) {
      senders.get(i).get();
      assertThat(values(client, "export" + i))
          .isEqualTo(IntStream.range(0, exports.get(i).get()).asDoubleStream().boxed().toList());
    }
    System.out.println("exports of each sender, all stored: " + exports);
  }

  /** Each export has a value of its own, which no later one repeats. */
  private static void exportUntil(
      AtomicBoolean isDone, OpenTelemetrySdk sdk, LongGauge gauge, AtomicInteger count) {
    Awaitility.await()
        .pollInterval(Duration.ofMillis(20))
        .forever()
        .until(() -> {
          gauge.set(count.get());
          sdk.getSdkMeterProvider().forceFlush().join(LIMIT.toSeconds(), TimeUnit.SECONDS);
          count.incrementAndGet();
          return isDone.get();
        });
  }

  private static void awaitMore(List<AtomicInteger> exports) {
    for (AtomicInteger count : exports) {
      int before = count.get();
      Awaitility.await().atMost(LIMIT).until(() -> count.get() > before + 5);
    }
  }

  @Test
  void badMessagesGetAClearStatusAndTheNodeGoesOn() throws Exception {
    NodeProcess node = workshop.cluster(1).start().node(1);
    byte[] noise = new byte[1 << 20];
    new Random(1).nextBytes(noise);
    byte[] zipped = gzip(noise);
    Map<byte[], String> answers =
        Map.of(
            framed(0, 2 << 20, noise), "the gRPC message is truncated",
            framed(new byte[] {10, 100, 1}), "protobuf",
            framed(new byte[100 << 20]), "too large: expected at most 20971520 bytes",
            framed(0, -1, noise), "too large: expected at most 20971520 bytes",
            framedAsCompressed(gzip(new byte[200 << 20])), "send (fewer samples|less) at a time",
            framedAsCompressed(noise), "not valid gzip",
            framedAsCompressed(Arrays.copyOf(zipped, zipped.length / 2)), "not valid gzip",
            framed(zipped), "protobuf");
    List<Callable<Void>> clients = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      clients.add(() -> {
        try (GrpcClient client = GrpcClient.plain(node.http().getPort())) {
          for (Map.Entry<byte[], String> each : answers.entrySet()) {
            assertThat(callUntilAvailable(client, each.getKey()))
                .startsWith("INVALID_ARGUMENT")
                .containsPattern(each.getValue());
          }
          assertThat(client.call(GRPC_METHOD, framedAsCompressed(noise), "grpc-encoding", "zstd"))
              .isEqualTo("UNIMPLEMENTED expected grpc-encoding gzip or none, got zstd");
          assertThat(callUntilAvailable(client, framed(new byte[0]))).isEqualTo("OK");
        }
        return null;
      });
    }
    try (ExecutorService threads = Executors.newFixedThreadPool(clients.size())) {
      for (Future<Void> each : threads.invokeAll(clients)) {
        each.get();
      }
    }
    try (OpenTelemetrySdk sdk = sdk(Map.of("otel.exporter.otlp.endpoint", "" + node.http()))) {
      sdk.getMeter("shop").counterBuilder("orders").build().add(5);
    }
    assertThat(values(workshop.use(node.onlyClient()), "orders_total")).endsWith(5.0);
    assertThat(node.output()).doesNotContain("ERROR", "\tat ");
  }

  private static String callUntilAvailable(GrpcClient client, byte[] body) {
    return Awaitility.await()
        .atMost(LIMIT)
        .until(
            () -> client.call(GRPC_METHOD, body, "grpc-encoding", "gzip"),
            answer -> !answer.startsWith("UNAVAILABLE"));
  }

  /** The properties stand for the variables of the same names. */
  private static OpenTelemetrySdk sdk(Map<String, String> properties) {
    return AutoConfiguredOpenTelemetrySdk.builder()
        .addPropertiesSupplier(() -> properties)
        .disableShutdownHook()
        .build()
        .getOpenTelemetrySdk();
  }

  private void runK6(Path program, String address, String... variables) throws IOException {
    Path script = workshop.directory().resolve("script.js");
    Files.writeString(
        script,
        """
        import { sleep } from 'k6';
        export default function () {}
        // When it ends, k6 1.2 drops what it has measured since its last flush, once a second.
        export function teardown() { sleep(3); }
        """);
    List<String> command = new ArrayList<>(List.of("env", "K6_NO_USAGE_REPORT=true"));
    command.add("K6_OTEL_GRPC_EXPORTER_ENDPOINT=" + address);
    command.addAll(List.of(variables));
    command.addAll(List.of("" + program, "run", "--out=experimental-opentelemetry", "" + script));
    command.addAll(
        List.of("--iterations=" + ITERATIONS, "--address=127.0.0.1:" + workshop.ports().next()));
    ServerProcess k6 = workshop.process("k6", command);
    k6.start();
    assertThat(k6.awaitExit()).as(k6.describe()).isZero();
  }

  private static void assertK6Stored(RaftTsdbClient client) throws Exception {
    assertThat(values(client, "iterations_total")).endsWith((double) ITERATIONS);
    assertThat(values(client, "iteration_duration_milliseconds_count"))
        .endsWith((double) ITERATIONS);
  }

  private static void assertCalled(NodeProcess node) throws IOException {
    assertThat(node.get("/api/v1/cluster/senders").body())
        .contains("\"OTLP/gRPC\"")
        .doesNotContain("\"OTLP\"");
  }

  private static List<Double> values(RaftTsdbClient client, String metric) throws Exception {
    return Stored.read(client, metric, Consistency.LINEARIZABLE).series().stream()
        .flatMap(series -> series.samples().stream())
        .map(Sample::value)
        .toList();
  }

  /** Nodes with TLS and users behind HAProxy, all started with the files of {@code init}. */
  private final class BalancedCluster {
    final URI front = URI.create("https://127.0.0.1:" + workshop.ports().next());
    final Path folder = workshop.directory().resolve("cluster");
    final Path authority = folder.resolve("prometheus/raft-tsdb-ca.crt");
    final String secret;
    private final List<Integer> ports = new ArrayList<>();
    private final List<ServerProcess> nodes = new ArrayList<>();

    BalancedCluster(int size) throws IOException {
      Path haproxy = Executable.onPath("haproxy").from("Debian: haproxy").orSkip();
      List<String> init =
          new ArrayList<>(
              List.of("init", "--out=" + folder, "--load-balancer=" + front.getAuthority()));
      for (int i = 0; i < size; i++) {
        ports.add(workshop.ports().nextWith(1000));
        init.add("node" + i + "=127.0.0.1:" + ports.getLast());
        String config = "--config=" + folder.resolve("node" + i + "/node.conf");
        nodes.add(workshop.process("node" + i, NodeProcess.command(List.of("server", config))));
      }
      String _ = ServerProcess.outputOf(NodeProcess.command(init));
      secret = Files.readString(folder.resolve("prometheus/raft-tsdb.secret")).strip();
      nodes.forEach(ServerProcess::start);
      for (int i = 0; i < size; i++) {
        awaitReady(nodes.get(i), ports.get(i));
      }
      ServerProcess balancer =
          workshop.process(
              "haproxy", List.of("" + haproxy, "-db", "-f", "" + folder.resolve("haproxy.cfg")));
      balancer.start();
      awaitReady(balancer, front.getPort());
    }

    void restart(int node) {
      assertThat(nodes.get(node).terminate()).isZero();
      nodes.get(node).start();
      awaitReady(nodes.get(node), ports.get(node));
    }

    RaftTsdbClient client() throws IOException {
      String ofAdmin =
          Files.readString(folder.resolve("admin.env")).replaceAll("(?s).*_SECRET=", "").strip();
      return workshop.use(
          new RaftTsdbClient(
              ClientOptions.of(List.of(front))
                  .with(Credentials.basic("admin", ofAdmin))
                  .with(Authorities.client(authority))));
    }

    private static void awaitReady(ServerProcess process, int port) {
      URI probe = URI.create("http://127.0.0.1:" + port + "/-/ready");
      process.await(
          "it is ready",
          LIMIT,
          () -> ((HttpURLConnection) probe.toURL().openConnection()).getResponseCode() == 200);
    }
  }
}
