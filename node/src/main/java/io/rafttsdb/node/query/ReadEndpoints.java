package io.rafttsdb.node.query;

import io.rafttsdb.node.admission.MemoryPool;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.api.Permits;
import io.rafttsdb.node.api.PrometheusApi;
import io.rafttsdb.node.config.NodeConfig.QueryPolicy;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.http.UserLabel;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.query.QueryEndpoint.SlowQueries;
import io.rafttsdb.node.read.Demand;
import io.rafttsdb.node.read.ShardLocator;
import io.rafttsdb.node.read.ShardOperation;
import io.rafttsdb.node.read.ShardReadServer;
import io.rafttsdb.node.settings.RuleSettings;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.usage.MetricReads;
import io.rafttsdb.node.usage.QueryCosts;
import io.rafttsdb.node.usage.TenantReport;
import io.rafttsdb.promql.PromQl;
import io.rafttsdb.promql.QueryLimits;
import io.rafttsdb.promql.eval.QueryHelpers;
import io.rafttsdb.promql.parse.Feature;
import io.rafttsdb.storage.model.BudgetScope;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Wires up a node's read endpoints, and reports their metrics. */
public final class ReadEndpoints implements MetricSource {

  private final Reads reads;
  private final InstantSource clock;
  private final SlowQueries slow;
  private final Supplier<Duration> subqueryStep;

  private final QueryHelpers helpers = helpers(Runtime.getRuntime().availableProcessors() / 2);
  private final PromQl engine;
  private final RangeCache cache;
  private final PushDown pushDown;

  /**
   * @param features optional PromQL features to enable
   * @param clock gives the default query time and the time of each answer
   * @param slowThreshold slower queries are logged; zero disables the log
   * @param cacheBytesMax size of the range cache, taken from the read memory; 0 disables it
   */
  public ReadEndpoints(
      ShardTable table,
      ShardLocator locator,
      QueryCosts costs,
      MetricReads metricReads,
      InstantSource clock,
      Set<Feature> features,
      QueryPolicy policy,
      Duration slowThreshold,
      long cacheBytesMax,
      LongSupplier memoryBytes) {
    this(
        new Reads(
            Reads.Gate.of(table, locator, clock),
            new MemoryPool(() -> readBytesMax(memoryBytes.getAsLong(), cacheBytesMax)),
            policy,
            costs,
            metricReads),
        () -> RuleSettings.appliedInterval(table),
        clock,
        features,
        slowThreshold,
        cacheBytesMax);
  }

  ReadEndpoints(
      Reads reads,
      Supplier<Duration> subqueryStep,
      InstantSource clock,
      Set<Feature> features,
      Duration slowThreshold,
      long cacheBytesMax) {
    this.reads = reads;
    this.subqueryStep = subqueryStep;
    this.clock = clock;
    this.engine = new PromQl(QueryLimits.DEFAULT, features, helpers);
    this.cache = new RangeCache(engine, cacheBytesMax);
    this.pushDown = new PushDown(engine, reads.isRemoteShardsOnly());
    this.slow = new SlowQueries(slowThreshold);
  }

  /** The cache's size is subtracted from the read memory, up to half of it. */
  private static long readBytesMax(long all, long cacheBytesMax) {
    return all - Math.min(cacheBytesMax, all / 2);
  }

  /** Helpers get half of the cores, so that queries can't starve the apply thread. */
  private static QueryHelpers helpers(int count) {
    return count == 0
        ? QueryHelpers.NONE
        : new QueryHelpers(count, Permits.threads("query-helper", count));
  }

  public void register(Router.Builder router) {
    new QueryEndpoint(engine, cache, pushDown, reads, subqueryStep, slow, clock).register(router);
    new LookupEndpoints(engine, reads).register(router);
    new SearchEndpoints(engine, reads, clock).register(router);
    new RemoteReadEndpoint(reads).register(router);
    new FederationEndpoint(engine, reads, clock).register(router);
    new TsdbStatusEndpoint(reads).register(router);
    ServerStatusEndpoints.registerConstant(router, engine, reads);
  }

  /** Serves this node's shards to other nodes, from the same memory as its own reads. */
  public ShardReadServer shardServer(ShardReadServer.Replicas replicas, RandomGenerator random) {
    // The time tells apart the runs of a node whose generator is seeded.
    long firstEngineId = random.nextLong() + System.nanoTime();
    return new ShardReadServer(replicas, reads.memory(), reads::serve, operations(), firstEngineId);
  }

  private Map<String, ShardOperation.Decoder> operations() {
    return Map.of(
        ListBlocks.NAME,
        _ -> new ListBlocks(),
        CountTenants.NAME,
        in -> new CountTenants(in.count()),
        CountLabels.NAME,
        CountLabels::readRequest,
        CountMetrics.NAME,
        _ -> new CountMetrics(),
        SummarizeHead.NAME,
        SummarizeHead::readRequest,
        AggregateSeries.NAME,
        in -> AggregateSeries.readRequest(engine, in),
        EvaluateSeries.NAME,
        in -> new EvaluateSeries(AggregateSeries.readRequest(engine, in)));
  }

  /** Answers with all values of a label that the request's user may see, in another API's JSON. */
  public HttpReply labelValues(
      HttpRequest request, String name, Function<List<String>, PrometheusApi.JsonWriter> format)
      throws ApiError, InterruptedException {
    return new LookupEndpoints(engine, reads).allValues(request, name, format);
  }

  /**
   * Answers with the series of one tenant and its largest metrics, or with those of all tenants.
   */
  public HttpReply tenantSeries(
      HttpRequest request,
      @Nullable UserLabel only,
      Function<Map<String, TenantReport.Tenant>, HttpReply> format)
      throws ApiError, InterruptedException {
    Demand demand = new Demand(new ReadParameters(request).demand().consistency(), null, "", only);
    return reads.withBudget(
        request,
        budget ->
            format.apply(
                CountTenants.of(
                    reads.view(demand, budget.deadline().left()).storage(),
                    only != null,
                    new BudgetScope(budget))));
  }

  public MetricLookups metricLookups() {
    return new MetricLookups(engine, reads);
  }

  Reads reads() {
    return reads;
  }

  /** Returns the queries that rules run, which share the memory of all other reads. */
  public RuleQueries ofRules() {
    return new RuleQueries(reads, engine, pushDown, subqueryStep);
  }

  @Override
  public void collect(MetricSink sink) {
    for (Reads.Kind kind : Reads.Kind.values()) {
      collect(sink, kind.name().toLowerCase(Locale.ROOT), reads.permits(kind));
    }
    collect(sink, reads.memory().numbers());

    cache.collect(sink);
    pushDown.collect(sink);
    sink.counter(
        "raft_tsdb_slow_queries_total",
        "Queries that took longer than query.slow-log-threshold, and were logged.",
        slow.count());
    sink.gauge(
        "raft_tsdb_query_helpers_busy",
        "Helper threads that are reading series for large queries.",
        helpers.busy());
    sink.counter(
        "raft_tsdb_query_helpers_started_total",
        "Tasks that queries started on helper threads.",
        helpers.started());
  }

  private static void collect(MetricSink sink, MemoryPool.Numbers memory) {
    sink.gauge(
        "raft_tsdb_read_memory_bytes",
        "Memory reserved for queries and other reads until their responses are sent.",
        memory.takenBytes());
    sink.gauge(
        "raft_tsdb_read_memory_peak_bytes",
        "Peak memory reserved for reads since startup.",
        memory.mostBytes());
    sink.gauge(
        "raft_tsdb_read_memory_bytes_max",
        "Current memory limit for reads: the heap that Heads and writes do not need.",
        memory.bytesMax());
    String help =
        "Reads rejected for lack of memory: it was in use by other reads (503), or the"
            + " read was too large.";
    String name = "raft_tsdb_read_memory_refused_total";
    sink.counter(name, help, memory.refusedTaken(), "reason", "taken");
    sink.counter(name, help, memory.refusedTooLarge(), "reason", "too_large");
  }

  private static void collect(MetricSink all, String kind, Permits permits) {
    MetricSink sink = all.with("kind", kind);
    sink.gauge("raft_tsdb_queries_running", "Read requests that are running.", permits.running());
    sink.gauge(
        "raft_tsdb_queries_waiting",
        "Read requests queued at the concurrency limit.",
        permits.waiting());
    sink.counter(
        "raft_tsdb_queries_refused_total",
        "Read requests rejected at the concurrency limit.",
        permits.refused());
  }
}
