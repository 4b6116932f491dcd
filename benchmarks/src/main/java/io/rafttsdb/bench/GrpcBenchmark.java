package io.rafttsdb.bench;

import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.exporter.otlp.http.metrics.OtlpHttpMetricExporter;
import io.opentelemetry.exporter.otlp.metrics.OtlpGrpcMetricExporter;
import io.opentelemetry.sdk.common.InstrumentationScopeInfo;
import io.opentelemetry.sdk.metrics.data.GaugeData;
import io.opentelemetry.sdk.metrics.data.LongPointData;
import io.opentelemetry.sdk.metrics.data.MetricData;
import io.opentelemetry.sdk.metrics.export.MetricExporter;
import io.opentelemetry.sdk.metrics.internal.data.ImmutableMetricData;
import io.opentelemetry.sdk.resources.Resource;
import io.rafttsdb.bench.RunningContender.Scrape;
import io.rafttsdb.node.ingest.otlp.OtlpEndpoint;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * {@code benchmarks/run grpc}: the nodes' CPU time for the same OTLP requests over gRPC and over
 * HTTP, sent in turns by the exporters of OpenTelemetry's Java SDK. The JIT compilers are left out.
 */
final class GrpcBenchmark {

  private static final List<Integer> POINTS = List.of(10, 200, 5_000);
  private static final int SENDERS = 4;
  private static final int WARM_UP_ROUNDS = 2;

  /** Code that runs once a request is optimized only after many, and a turn has a few thousand. */
  private static final int WARM_UP_REQUESTS = 200_000;

  private enum Transport {
    GRPC,
    HTTP
  }

  /** CPU milliseconds a request. */
  private record Round(double grpcMs, double httpMs) {}

  private final RunningContender system;
  private final Duration turn;
  private final List<List<Application>> bySize = new ArrayList<>();
  private long pointsSent;

  private GrpcBenchmark(RunningContender system, Duration turn) {
    this.system = system;
    this.turn = turn;
    for (int points : POINTS) {
      bySize.add(
          IntStream.range(0, SENDERS)
              .mapToObj(i -> new Application(system.urlsOf(i).getFirst(), points + "-" + i, points))
              .toList());
    }
  }

  public static void main(String[] arguments) throws Exception {
    Arguments given = Arguments.parse(arguments, "--rounds", "--seconds", "--system", "--data");
    Contender contender = IngestOptions.contenders(given, "--system", "raft-tsdb-x1").getFirst();
    try (RunningContender system =
        RunningContender.start(contender, given.path("--data", "data"))) {
      new GrpcBenchmark(system, Duration.ofSeconds(given.number("--seconds", 3)))
          .run(given.number("--rounds", 6));
    }
  }

  private void run(int rounds) throws IOException, InterruptedException, ExecutionException {
    List<List<Round>> results = POINTS.stream().<List<Round>>map(_ -> new ArrayList<>()).toList();
    long warmUpPoints = (long) WARM_UP_REQUESTS * POINTS.getFirst();
    while (pointsSent < warmUpPoints) {
      System.out.println("warming up, " + 100 * pointsSent / warmUpPoints + "% ...");
      for (Transport transport : Transport.values()) {
        double _ = measure(0, transport);
      }
    }
    for (int round = -WARM_UP_ROUNDS; round < rounds; round++) {
      System.out.println(round < 0 ? "warming up ..." : "round " + (round + 1) + " of " + rounds);
      for (int size = 0; size < POINTS.size(); size++) {
        boolean isGrpcFirst = round % 2 == 0;
        double first = measure(size, isGrpcFirst ? Transport.GRPC : Transport.HTTP);
        double second = measure(size, isGrpcFirst ? Transport.HTTP : Transport.GRPC);
        if (round >= 0) {
          results.get(size).add(isGrpcFirst ? new Round(first, second) : new Round(second, first));
        }
      }
    }
    bySize.forEach(senders -> senders.forEach(Application::close));
    requireAllStored();
    for (int size = 0; size < POINTS.size(); size++) {
      List<Round> measured = results.get(size);
      System.out.printf(
          Locale.ROOT,
          "%,d points a request: %.3f CPU ms over gRPC, %.3f over HTTP%n",
          POINTS.get(size),
          measured.stream().mapToDouble(Round::grpcMs).average().orElseThrow(),
          measured.stream().mapToDouble(Round::httpMs).average().orElseThrow());
      Ratios.print("gRPC / HTTP", measured, each -> each.grpcMs / each.httpMs);
    }
  }

  private double measure(int size, Transport transport)
      throws IOException, InterruptedException, ExecutionException {
    double before = system.tree().cpuSecondsWithoutCompilers();
    long endNanos = System.nanoTime() + turn.toNanos();
    List<Callable<Integer>> senders = new ArrayList<>();
    bySize.get(size).forEach(each -> senders.add(() -> each.sendUntil(endNanos, transport)));
    long requests = 0;
    try (ExecutorService threads = Executors.newFixedThreadPool(SENDERS)) {
      for (Future<Integer> sent : threads.invokeAll(senders)) {
        requests += sent.get();
      }
    }
    pointsSent += requests * POINTS.get(size);
    return 1e3 * (system.tree().cpuSecondsWithoutCompilers() - before) / requests;
  }

  /** An exporter takes a partial success for a whole one. */
  private void requireAllStored() throws IOException {
    double stored = Scrape.of(system.url()).value("raft_tsdb_samples_stored_total");
    if (stored < pointsSent) {
      throw new IOException("of " + pointsSent + " points, only " + (long) stored + " are stored");
    }
  }

  /** Has its own series, and a connection for each transport. */
  private static final class Application {
    private final MetricExporter grpc;
    private final MetricExporter http;
    private final Resource resource;
    private final List<Attributes> series;
    private long timestampMs;

    Application(URI node, String instance, int points) {
      grpc = OtlpGrpcMetricExporter.builder().setEndpoint("" + node.resolve("/")).build();
      http =
          OtlpHttpMetricExporter.builder()
              .setEndpoint("" + node.resolve(OtlpEndpoint.PATH))
              .build();
      resource = Resource.getDefault().toBuilder().put("service.instance.id", instance).build();
      series =
          IntStream.range(0, points)
              .mapToObj(i -> Attributes.of(AttributeKey.stringKey("path"), "/items/" + i))
              .toList();
    }

    int sendUntil(long endNanos, Transport transport) throws IOException {
      MetricExporter exporter = transport == Transport.GRPC ? grpc : http;
      int requests = 0;
      for (; System.nanoTime() - endNanos < 0; requests++) {
        if (!exporter.export(List.of(next())).join(1, TimeUnit.MINUTES).isSuccess()) {
          throw new IOException("an export over " + transport + " failed");
        }
      }
      return requests;
    }

    private MetricData next() {
      timestampMs = Math.max(timestampMs + 1, InstantSource.system().millis());
      long nanos = TimeUnit.MILLISECONDS.toNanos(timestampMs);
      List<LongPointData> points =
          series.stream().map(each -> LongPointData.create(0, nanos, each, nanos % 997)).toList();
      return ImmutableMetricData.createLongGauge(
          resource,
          InstrumentationScopeInfo.create("benchmark"),
          "waiting",
          "",
          "",
          GaugeData.createLongGaugeData(points));
    }

    void close() {
      grpc.close();
      http.close();
    }
  }
}
