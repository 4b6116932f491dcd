package io.rafttsdb.node.query;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.monitor.MemoryPool;
import io.rafttsdb.node.monitor.MemoryPool.MemoryRefused;
import io.rafttsdb.node.query.Reads.Read;
import io.rafttsdb.node.query.ShardedStorage.Querier;
import io.rafttsdb.promql.PromQl;
import io.rafttsdb.promql.QueryLimits;
import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Printer;
import io.rafttsdb.promql.value.QueryException.QueryTimedOut;
import io.rafttsdb.promql.value.QueryMemory;
import io.rafttsdb.promql.value.QueryResult;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code query} and {@code query_range}, with deadlines and the slow query log; also {@code
 * format_query} and {@code parse_query}.
 */
final class QueryEndpoint implements Router.Handler {

  private static final String RANGE_PATH = "/api/v1/query_range";

  /** Maximum points per series of a range query, minus one. */
  private static final long STEPS_MAX = 11_000;

  private final PromQl engine;
  private final RangeCache cache;
  private final QueryLimits limits;
  private final Reads reads;
  private final SlowQueries slow;
  private final InstantSource clock;

  QueryEndpoint(
      PromQl engine,
      RangeCache cache,
      QueryLimits limits,
      Reads reads,
      SlowQueries slow,
      InstantSource clock) {
    this.engine = engine;
    this.cache = cache;
    this.limits = limits;
    this.reads = reads;
    this.slow = slow;
    this.clock = clock;
  }

  void register(Router.Builder router) {
    router
        .getOrPost("/api/v1/query", this)
        .getOrPost(RANGE_PATH, this)
        .getOrPost("/api/v1/format_query", PrometheusApi.handler(this::format))
        .getOrPost("/api/v1/parse_query", PrometheusApi.handler(this::parse));
  }

  @Override
  public HttpReply handle(HttpRequest request) throws InterruptedException {
    try {
      return request.path().equals(RANGE_PATH) ? range(request) : instant(request);
    } catch (ApiError e) {
      return PrometheusApi.error(e);
    } catch (RuntimeException e) {
      return PrometheusApi.error(request, e);
    }
  }

  @Override
  public boolean computes() {
    return true;
  }

  /** A limit of 0 sends all series. {@code bypassesCache}: a cached result must not be used. */
  private record Query(
      Expr expr,
      SlowQueries.Asked asked,
      int limit,
      Reads.Demand demand,
      QueryLimits within,
      Stats stats,
      boolean bypassesCache) {}

  enum Stats {
    NONE,
    SUMS,
    EACH_STEP;

    /** Any non-empty value asks for totals, as in Prometheus. */
    static Stats of(String parameter) {
      if (parameter.isEmpty()) {
        return NONE;
      }
      return parameter.equals("all") ? EACH_STEP : SUMS;
    }
  }

  private HttpReply instant(HttpRequest request) throws ApiError, InterruptedException {
    ReadParameters parameters = new ReadParameters(request);
    int limit = parameters.limit();
    long timeMs = parameters.timeMs("time", clock.millis());
    return answer(request, parameters, limit, timeMs, timeMs, 0);
  }

  private HttpReply range(HttpRequest request) throws ApiError, InterruptedException {
    ReadParameters parameters = new ReadParameters(request);
    int limit = parameters.limit();
    long startMs = parameters.timeMs("start");
    long endMs = parameters.timeMs("end");
    if (endMs < startMs) {
      throw ApiError.badParameter("end", "end timestamp must not be before start time");
    }
    return answer(request, parameters, limit, startMs, endMs, stepMs(parameters, startMs, endMs));
  }

  private static long stepMs(ReadParameters parameters, long startMs, long endMs) throws ApiError {
    Duration step = parameters.duration("step");
    if (!step.isPositive()) {
      throw ApiError.badParameter(
          "step",
          "zero or negative query resolution step widths are not accepted. Try a positive integer");
    }
    long stepMs = step.toMillis();
    if (stepMs == 0) {
      throw ApiError.badParameter("step", "expected at least 1ms, got " + step.toNanos() + "ns");
    }
    // The difference is negative if it overflows.
    if (endMs - startMs < 0 || (endMs - startMs) / stepMs > STEPS_MAX) {
      throw ApiError.badData(
          "exceeded maximum resolution of 11,000 points per timeseries. Try decreasing the query"
              + " resolution (?step=XX)");
    }
    return stepMs;
  }

  private QueryLimits within(ReadParameters parameters) throws ApiError {
    QueryLimits within = limits;
    Duration timeout = parameters.optionalDuration("timeout");
    if (timeout != null && timeout.compareTo(limits.timeout()) < 0) {
      within = within.withTimeout(timeout.isNegative() ? Duration.ZERO : timeout);
    }
    Duration lookback = lookback(parameters);
    return lookback == null ? within : within.withLookback(lookback);
  }

  /** The requested lookback, or null for the default. */
  private static @Nullable Duration lookback(ReadParameters parameters) throws ApiError {
    String text = parameters.text("lookback_delta");
    if (text.isEmpty()) {
      return null;
    }
    try {
      Duration lookback = ReadParameters.parseDuration(text);
      return lookback.toMillis() > 0 ? lookback : null;
    } catch (IllegalArgumentException e) {
      throw ApiError.badData("error parsing lookback delta duration: " + e.getMessage());
    }
  }

  /** An instant query has a step of 0. */
  private HttpReply answer(
      HttpRequest request,
      ReadParameters parameters,
      int limit,
      long startMs,
      long endMs,
      long stepMs)
      throws ApiError, InterruptedException {
    QueryLimits within = within(parameters);
    String text = parameters.text("query");
    Stats stats = Stats.of(parameters.text("stats"));
    Reads.Demand demand = parameters.demand();
    Query query =
        new Query(
            engine.parse(text),
            new SlowQueries.Asked(text, startMs, endMs, stepMs, request.client().address()),
            limit,
            demand,
            within,
            stats,
            stats != Stats.NONE || parameters.bypassesCache());
    request.client().whenGone(Thread.currentThread()::interrupt);
    return answer(query);
  }

  private HttpReply answer(Query query) throws ApiError, InterruptedException {
    long beginNanos = System.nanoTime();
    AtomicLong samples = new AtomicLong();
    String status = "success";
    try {
      return reads.answer(
          Reads.Kind.QUERY,
          query.demand,
          query.within.timeout(),
          read -> answer(query, read, samples));
    } catch (ApiError e) {
      status = e.type().text();
      throw e;
    } catch (RuntimeException e) {
      status = ApiError.of(e).type().text();
      throw e;
    } catch (InterruptedException e) {
      status = ApiError.Type.CANCELED.text();
      throw e;
    } finally {
      Duration duration = Duration.ofNanos(System.nanoTime() - beginNanos);
      slow.ended(query.asked, duration, samples.get(), status);
    }
  }

  private HttpReply answer(Query query, Read read, AtomicLong samples)
      throws ApiError, InterruptedException {
    if (read.left().isZero()) {
      throw new QueryTimedOut();
    }
    try (Permits.Permit permit = read.permit();
        Querier series = read.querier()) {
      long waitedNanos = read.elapsedNanos();
      RangeCache.Answer answer = evaluate(query, read, permit, series);
      QueryResult result = answer.result();
      samples.set(result.stats().samples());
      SlowQueries.Asked asked = query.asked;
      ResultJson.@Nullable Stats stats =
          query.stats == Stats.NONE
              ? null
              : new ResultJson.Stats(
                  result.stats(),
                  query.stats == Stats.EACH_STEP,
                  asked.startMs(),
                  asked.stepMs(),
                  waitedNanos);
      ResultJson json = new ResultJson(asked.query(), answer, query.limit, stats);
      return read.mark(
          PrometheusApi.success(json::write, json.warnings(), json.infos()),
          answer.holdsAfter().isEmpty() ? series.indexes() : answer.holdsAfter());
    }
  }

  /** Evaluates the query, then releases all its memory except that of the result. */
  private RangeCache.Answer evaluate(Query query, Read read, Permits.Permit permit, Querier series)
      throws ApiError, InterruptedException {
    MemoryPool.Share memory = read.memory();
    long beforeBytes = memory.usedBytes();
    QueryLimits left = query.within.withTimeout(read.left());
    SlowQueries.Asked asked = query.asked;
    try {
      RangeCache.Answer answer =
          permit.call(() ->
              asked.stepMs() == 0
                  ? RangeCache.Answer.of(
                      engine.instant(
                          query.expr, asked.startMs(), series, left, new SharedMemory(memory)))
                  : range(query, read, series));
      series.close();
      memory.remove(memory.usedBytes() - beforeBytes - answer.result().stats().resultBytes());
      return answer;
    } catch (MemoryRefused e) {
      if (e.kind() == MemoryRefused.Kind.TAKEN) {
        throw e;
      }
      throw new ApiError(ApiError.Type.EXECUTION, size(asked, series) + e.getMessage());
    }
  }

  private RangeCache.Answer range(Query query, Read read, Querier series) {
    SlowQueries.Asked asked = query.asked;
    SharedMemory memory = new SharedMemory(read.memory());
    LongFunction<QueryResult> evaluation =
        startMs -> {
          series.close(); // releases the selection of a discarded partial evaluation
          QueryLimits left = query.within.withTimeout(read.left());
          return engine.range(
              query.expr, startMs, asked.endMs(), asked.stepMs(), series, left, memory);
        };
    if (query.bypassesCache) {
      return RangeCache.Answer.of(evaluation.apply(asked.startMs()));
    }
    RangeCache.RangeQuery range =
        new RangeCache.RangeQuery(
            asked.query(),
            query.expr,
            asked.startMs(),
            asked.endMs(),
            asked.stepMs(),
            query.within,
            query.demand.label());
    return cache.evaluate(range, read.storage(), memory, evaluation);
  }

  /** Describes the query's size for an error message, so that the user can reduce it. */
  private static String size(SlowQueries.Asked asked, Querier series) {
    long steps = asked.stepMs() == 0 ? 1 : (asked.endMs() - asked.startMs()) / asked.stepMs() + 1;
    if (series.count() == 0) {
      return "the query selects too many series: ";
    }
    return "the query asks for "
        + steps
        + " steps of "
        + series.count()
        + " series, "
        + ((steps * series.count() * Double.BYTES) >> 20)
        + " MiB for a value of each: ";
  }

  /** Adapts a share of the read memory to the PromQL engine. */
  record SharedMemory(MemoryPool.Share share) implements QueryMemory {
    @Override
    public void reserve(long bytes) {
      share.add(bytes);
    }

    @Override
    public void release(long bytes) {
      share.remove(bytes);
    }
  }

  private HttpReply format(HttpRequest request) throws ApiError {
    Expr expr = engine.parse(new ReadParameters(request).text("query"));
    return PrometheusApi.success(json -> json.string(Printer.print(expr)));
  }

  private HttpReply parse(HttpRequest request) throws ApiError {
    String query = new ReadParameters(request).text("query");
    Expr expr = engine.parse(query);
    return PrometheusApi.success(json -> new ParseTree(query, json).write(expr));
  }

  /** Logs slow queries to a dedicated logger, one JSON object per line. Thread-safe. */
  static final class SlowQueries {

    /** Longer queries are truncated in the log. */
    static final int QUERY_LENGTH_MAX = 2_000;

    private static final Logger log = LoggerFactory.getLogger("io.rafttsdb.node.query.SlowQueries");

    private final Duration threshold;
    private final LongAdder count = new LongAdder();

    /** Logs queries slower than the threshold; zero disables the log. */
    SlowQueries(Duration threshold) {
      this.threshold = threshold;
    }

    /** An instant query has a step of 0; {@code client} is the client's address. */
    record Asked(String query, long startMs, long endMs, long stepMs, String client) {}

    long count() {
      return count.sum();
    }

    void ended(Asked asked, Duration duration, long samples, String status) {
      if (threshold.isPositive() && duration.compareTo(threshold) > 0) {
        count.increment();
        log.info("{}", line(asked, duration, samples, status));
      }
    }

    private static String line(Asked asked, Duration duration, long samples, String status) {
      byte[] json =
          JsonOutput.bytes(out -> {
            out.open().field("query", shortened(asked.query));
            out.key("start").time(asked.startMs);
            out.key("end").time(asked.endMs);
            out.key("step").time(asked.stepMs);
            out.key("duration").time(duration.toMillis());
            out.field("samples", samples).field("client", asked.client).field("status", status);
            out.close();
          });
      return new String(json, UTF_8);
    }

    private static String shortened(String query) {
      return query.length() <= QUERY_LENGTH_MAX
          ? query
          : query.substring(0, QUERY_LENGTH_MAX) + "... (" + query.length() + " characters)";
    }
  }
}
