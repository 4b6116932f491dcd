package io.rafttsdb.node.query;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.admission.MemoryPool;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.config.NodeConfig.QueryPolicy;
import io.rafttsdb.node.http.HttpServer;
import io.rafttsdb.node.http.PlainServer;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.monitor.NodeMetrics;
import io.rafttsdb.node.query.Reads.Gate;
import io.rafttsdb.node.settings.SettingsTable;
import io.rafttsdb.node.usage.LastRead;
import io.rafttsdb.node.usage.MetricReads;
import io.rafttsdb.node.usage.QueryCosts;
import io.rafttsdb.promql.QueryLimits;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.CutResult;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The read API over HTTP on a storage that a test fills. */
final class ReadServer implements AutoCloseable {

  /** What the server takes for now: a time with whole seconds, divisible by 100. */
  static final long NOW_MS = 1_700_000_000_000L;

  /** For all that is read at a time. */
  static final long MEMORY_BYTES = 64 << 20;

  private static final long CACHE_BYTES = 8 << 20;

  private final Shard storage = new Shard();
  private final MetricReads metricReads = newMetricReads();
  private final ReadEndpoints endpoints;
  private final HttpServer server;
  private final HttpClient client = HttpClient.newHttpClient();
  private long index = 1;

  ReadServer() throws IOException {
    this(MEMORY_BYTES);
  }

  /**
   * The same with other memory.
   *
   * @param memoryBytes for all that is read at a time
   */
  ReadServer(long memoryBytes) throws IOException {
    this(memoryBytes, QueryPolicy.DEFAULT);
  }

  ReadServer(long memoryBytes, QueryPolicy policy) throws IOException {
    this.endpoints =
        endpoints(
            (demand, timeout) ->
                new Reads.View(
                    new ShardedStorage(List.of(storage)), demand.consistency(), 1_000, null),
            memoryBytes,
            policy);
    this.server = start(endpoints);
    storage.configure(new Settings(Settings.BLOCK_RANGE_DEFAULT_MS, 0));
    storage.publish(index);
  }

  ReadServer(Gate gate) throws IOException {
    this.endpoints = endpoints(gate, MEMORY_BYTES, QueryPolicy.DEFAULT);
    this.server = start(endpoints);
  }

  private static MetricReads newMetricReads() {
    return new MetricReads(InstantSource.system(), () -> "", MetricReads.BYTES_MAX);
  }

  static Reads reads(Gate gate, long memoryBytes, QueryPolicy policy) {
    return reads(gate, memoryBytes, policy, newMetricReads());
  }

  private static Reads reads(Gate gate, long memoryBytes, QueryPolicy policy, MetricReads metrics) {
    return new Reads(
        gate,
        new MemoryPool(() -> memoryBytes),
        policy,
        new QueryCosts(InstantSource.system(), _ -> {}),
        metrics);
  }

  private ReadEndpoints endpoints(Gate gate, long memoryBytes, QueryPolicy policy) {
    return new ReadEndpoints(
        reads(gate, memoryBytes, policy, metricReads),
        QueryLimits.DEFAULT::subqueryStep,
        () -> Instant.ofEpochMilli(NOW_MS),
        Set.of(),
        Duration.ofNanos(1),
        CACHE_BYTES);
  }

  private static HttpServer start(ReadEndpoints endpoints) throws IOException {
    Router.Builder router = Router.builder();
    endpoints.register(router);
    return PlainServer.start(router.build());
  }

  /** Stores samples of a series in one entry, a value each 15 seconds up to {@link #NOW_MS}. */
  void store(Labels labels, double... values) {
    SampleBatch.Builder batch = new SampleBatch.Builder().series(labels);
    for (int i = 0; i < values.length; i++) {
      batch.sample(
          NOW_MS - 15_000L * (values.length - 1 - i), Double.doubleToRawLongBits(values[i]));
    }
    store(batch.build());
  }

  void deduplicateHaPairs() {
    storage.configure(
        new Settings(Settings.BLOCK_RANGE_DEFAULT_MS, 0)
            .with(Settings.REPLICA_LABEL, "__replica__")
            .with(SettingsTable.DISTINCT_SOURCES, true));
    storage.publish(++index);
  }

  void store(SampleBatch batch) {
    storage.append(batch);
    storage.publish(++index);
  }

  /** Puts what lies before a time into a block, of which there are the facts alone. */
  void cut(long upToMs, Ulid ulid, BlockFacts facts) {
    if (!(storage.cut(upToMs, ulid) instanceof CutResult.Done)) {
      throw new IllegalArgumentException("can't cut at " + upToMs);
    }
    storage.publish(++index);
    var _ = storage.built(ulid, facts);
    storage.publish(++index);
  }

  /** Range queries that a kept result spared all steps but the last, as the metrics say. */
  double cacheHits() {
    return new NodeMetrics(List.of(endpoints))
        .collect().stream()
            .filter(family -> family.name().equals("raft_tsdb_range_cache_queries_total"))
            .flatMap(family -> family.points().stream())
            .filter(point -> point.labels().containsValue("hit"))
            .mapToDouble(point -> point.value())
            .sum();
  }

  /** The metrics that have been read since the last call. */
  Map<String, LastRead> takeReads() throws ApiError, InterruptedException {
    for (MetricReads.Unresolved each : metricReads.unresolvedFor("")) {
      endpoints
          .metricLookups()
          .names(
              each.selector(),
              each.scope(),
              Deadline.after(Duration.ofMinutes(1)),
              names -> metricReads.resolved(each, names));
    }
    Map<String, LastRead> reads = metricReads.knownTo("").metrics();
    metricReads.makeRoom(_ -> false, Long.MAX_VALUE);
    return reads;
  }

  RuleQueries rules() {
    return endpoints.ofRules();
  }

  int port() {
    return server.address().getPort();
  }

  /** The last entry stored. */
  long index() {
    return index;
  }

  /** {@code a=b} pairs, each value encoded as a URL or form needs it. */
  static String encoded(String... pairs) {
    return Stream.of(pairs)
        .map(pair -> pair.split("=", 2))
        .map(pair -> encode(pair[0]) + "=" + encode(pair[1]))
        .collect(Collectors.joining("&"));
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, UTF_8);
  }

  /** GET of a path under {@code /api/v1/} with parameters {@code a=b}. */
  HttpResponse<String> get(String path, String... parameters)
      throws IOException, InterruptedException {
    return send(request(path + "?" + encoded(parameters)).GET());
  }

  /** POST of the same as a form. */
  HttpResponse<String> post(String path, String... parameters)
      throws IOException, InterruptedException {
    return send(
        request(path)
            .header("Content-Type", "application/x-www-form-urlencoded")
            .POST(BodyPublishers.ofString(encoded(parameters))));
  }

  private HttpResponse<String> send(HttpRequest.Builder request)
      throws IOException, InterruptedException {
    return client.send(request.build(), BodyHandlers.ofString(UTF_8));
  }

  HttpResponse<byte[]> sendForBytes(HttpRequest.Builder request)
      throws IOException, InterruptedException {
    return client.send(request.build(), BodyHandlers.ofByteArray());
  }

  HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(
        URI.create("http://localhost:" + server.address().getPort() + "/api/v1/" + path));
  }

  @Override
  public void close() {
    client.close();
    server.close();
  }
}
