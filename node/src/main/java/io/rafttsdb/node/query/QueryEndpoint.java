package io.rafttsdb.node.query;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.admission.MemoryRefused;
import io.rafttsdb.node.admission.PooledBudget;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.api.JsonOutput;
import io.rafttsdb.node.api.Permits;
import io.rafttsdb.node.api.PrometheusApi;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.http.UserLabel;
import io.rafttsdb.node.query.Reads.Read;
import io.rafttsdb.node.query.ShardedStorage.Querier;
import io.rafttsdb.node.read.Demand;
import io.rafttsdb.node.usage.QueryReport;
import io.rafttsdb.promql.ImpliedLabel;
import io.rafttsdb.promql.PromQl;
import io.rafttsdb.promql.QueryLimits;
import io.rafttsdb.promql.SeriesSource;
import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Printer;
import io.rafttsdb.promql.value.QueryException.QueryLimitExceeded;
import io.rafttsdb.storage.model.RequestBudget;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code query} and {@code query_range}, with deadlines and the slow query log; also {@code
 * format_query} and {@code parse_query}.
 *
 * @param subqueryStep a setting of the cluster, so it is asked only after a read has waited for the
 *     log
 */
record QueryEndpoint(
    PromQl engine,
    RangeCache cache,
    PushDown pushDown,
    Reads reads,
    Supplier<Duration> subqueryStep,
    SlowQueries slow,
    InstantSource clock) {

  /** Maximum points per series of a range query, minus one. */
  private static final long STEPS_MAX = 11_000;

  void register(Router.Builder router) {
    router
        .getOrPost("/api/v1/query_trace", Access.READ_OWN, PrometheusApi.handler(this::trace))
        .getOrPost("/api/v1/query", Access.READ_OWN, PrometheusApi.handler(this::instant))
        .getOrPost("/api/v1/query_range", Access.READ_OWN, PrometheusApi.handler(this::range))
        .getOrPost("/api/v1/format_query", Access.READ_OWN, PrometheusApi.handler(this::format))
        .getOrPost("/api/v1/parse_query", Access.READ_OWN, PrometheusApi.handler(this::parse));
  }

  /**
   * An instant query has a step of 0. The user sees only series with {@code label}; null means all
   * series.
   */
  record Query(
      String text,
      Expr expr,
      long startMs,
      long endMs,
      long stepMs,
      QueryLimits within,
      @Nullable UserLabel label) {

    long steps() {
      return stepMs == 0 ? 1 : (endMs - startMs) / stepMs + 1;
    }

    long timeMs(long step) {
      return startMs + step * stepMs;
    }

    /**
     * Returns this query with the limits of the cluster's settings, which are known only once the
     * read has waited for the log.
     */
    Query settled(Duration subqueryStep, SampleQuota quota) {
      QueryLimits limits = within.withSubqueryStep(subqueryStep).withAtMost(quota.max());
      return new Query(text, expr, startMs, endMs, stepMs, limits, label);
    }
  }

  /** The query counts as a read from here on, even if it fails or is answered from the cache. */
  private Expr parsed(String text, HttpRequest request, RequestBudget budget) {
    Expr expr = engine.parse(text, budget);
    reads.note(request, PromQl.selectors(expr));
    UserLabel label = request.userLabel();
    return label == null || !label.isTenant()
        ? expr
        : ImpliedLabel.ignoredIn(expr, label.name(), label.value(), budget);
  }

  private HttpReply instant(HttpRequest request) throws ApiError, InterruptedException {
    ReadParameters parameters = new ReadParameters(request);
    int limit = parameters.limit();
    long timeMs = parameters.timeMs("time", clock.millis());
    return answer(parameters, limit, timeMs, timeMs, 0);
  }

  private HttpReply range(HttpRequest request) throws ApiError, InterruptedException {
    ReadParameters parameters = new ReadParameters(request);
    int limit = parameters.limit();
    long startMs = parameters.timeMs("start");
    long endMs = parameters.timeMs("end");

    return answer(parameters, limit, startMs, endMs, stepMs(parameters, startMs, endMs));
  }

  /**
   * Evaluates an instant query or, given a step, a range query, and answers only where its time
   * went.
   */
  private HttpReply trace(HttpRequest request) throws ApiError, InterruptedException {
    ReadParameters parameters = new ReadParameters(request);
    boolean isRange = request.parameter("step") != null;
    long startMs = isRange ? parameters.timeMs("start") : parameters.timeMs("time", clock.millis());
    long endMs = isRange ? parameters.timeMs("end") : startMs;
    long stepMs = isRange ? stepMs(parameters, startMs, endMs) : 0;
    QueryLimits within = within(parameters);
    return reads.answer(
        Reads.Kind.QUERY,
        request,
        parameters.demand(),
        within.timeout(),
        budget -> {
          String text = parameters.text("query");
          Query query =
              new Query(
                  text,
                  parsed(text, request, budget),
                  startMs,
                  endMs,
                  stepMs,
                  within,
                  request.userLabel());
          return read ->
              read.call(() -> {
                try (Querier series = read.querier()) {
                  QueryTrace trace = new QueryTrace(series, read);
                  Query settled = query.settled(subqueryStep.get(), read.quota());
                  read.run()
                      .hasRead(
                          evaluateFrom(trace, settled, false, read, series)
                              .result()
                              .stats()
                              .samples());
                  return trace.reply();
                } catch (QueryLimitExceeded e) {
                  throw withSamplesLimit(e, read.quota());
                }
              });
        });
  }

  private static long stepMs(ReadParameters parameters, long startMs, long endMs) throws ApiError {
    if (endMs < startMs) {
      throw ApiError.badParameter("end", "end timestamp must not be before start time");
    }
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
    QueryLimits within = reads.limits();
    Duration timeout = parameters.optionalDuration("timeout");
    if (timeout != null && timeout.compareTo(within.timeout()) < 0) {
      within = within.withTimeout(timeout.isNegative() ? Duration.ZERO : timeout);
    }
    Duration lookback = lookback(parameters.text("lookback_delta"));
    return lookback.toMillis() > 0 ? within.withLookback(lookback) : within;
  }

  /** The requested lookback; zero or less for the default. */
  private static Duration lookback(String text) throws ApiError {
    try {
      return text.isEmpty() ? Duration.ZERO : ReadParameters.parseDuration(text);
    } catch (IllegalArgumentException e) {
      throw ApiError.badData("error parsing lookback delta duration: " + e.getMessage());
    }
  }

  private HttpReply answer(
      ReadParameters parameters, int limit, long startMs, long endMs, long stepMs)
      throws ApiError, InterruptedException {
    QueryLimits within = within(parameters);
    Demand demand = parameters.demand();
    String text = parameters.text("query");
    String client = parameters.request().client().address();
    long beginNanos = System.nanoTime();
    AtomicLong samples = new AtomicLong();
    String status = "success";
    try {
      return reads.answer(
          Reads.Kind.QUERY,
          parameters.request(),
          demand,
          within.timeout(),
          budget -> {
            Expr expr = parsed(text, parameters.request(), budget);
            Query query = new Query(text, expr, startMs, endMs, stepMs, within, demand.label());
            return read ->
                answer(
                    query.settled(subqueryStep.get(), read.quota()),
                    parameters,
                    limit,
                    read,
                    samples);
          });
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
      slow.ended(
          new SlowQueries.Asked(text, startMs, endMs, stepMs),
          client,
          QueryReport.Asked.of(parameters.request()),
          Duration.ofNanos(System.nanoTime() - beginNanos),
          samples.get(),
          status);
    }
  }

  private HttpReply answer(
      Query query, ReadParameters parameters, int limit, Read read, AtomicLong samples)
      throws ApiError, InterruptedException {
    read.budget().checkDeadline();
    String stats = parameters.text("stats"); // any value asks for totals, as in Prometheus
    boolean isCached = query.stepMs > 0 && stats.isEmpty() && !parameters.bypassesCache();
    try (Permits.Permit permit = read.permit();
        Querier series = read.querier()) {
      long waitedNanos = read.budget().deadline().elapsedNanos();
      RangeCache.Answer answer = permit.call(() -> evaluate(query, isCached, read, series));
      samples.set(answer.result().stats().samples());
      read.run().hasRead(samples.get());
      ResultJson.@Nullable Stats shown =
          stats.isEmpty() ? null : new ResultJson.Stats(stats.equals("all"), waitedNanos);
      ResultJson json =
          new ResultJson(
              query,
              answer,
              limit,
              shown,
              parameters.text("histograms").equals("stored")
                  ? ResultJson.HistogramForm.STORED
                  : ResultJson.HistogramForm.BUCKETS);
      List<String> warnings = new ArrayList<>(json.warnings());
      warnings.addAll(
          read.storage()
              .warnings(() ->
                  engine.selections(
                      query.expr, query.startMs, query.endMs, query.stepMs, query.within)));
      return read.mark(
          PrometheusApi.success(json::write, warnings, json.infos()),
          answer.holdsAfter().isEmpty() ? series.indexes() : answer.holdsAfter());
    }
  }

  /** Evaluates the query, then releases all its memory except that of the result. */
  private RangeCache.Answer evaluate(Query query, boolean isCached, Read read, Querier series)
      throws ApiError {
    PooledBudget budget = read.budget();
    long beforeBytes = budget.memory().usedBytes();
    try {
      RangeCache.Answer answer =
          pushDown.isOn(read.storage())
              ? evaluateInShards(query, isCached, read, series)
              : aggregateHere(query, isCached, read, series);
      series.close();
      long resultBytes = answer.result().stats().resultBytes();
      budget.release(budget.memory().usedBytes() - beforeBytes - resultBytes);
      return answer;
    } catch (QueryLimitExceeded e) {
      throw withSamplesLimit(e, read.quota());
    } catch (MemoryRefused e) {
      if (e.kind() != MemoryRefused.Kind.TOO_LARGE) {
        throw e;
      }
      throw new ApiError(
          ApiError.Type.EXECUTION,
          series
              .remoteRefusal(e, query.steps())
              .orElseGet(() -> size(query.steps(), series) + e.getMessage()));
    }
  }

  /**
   * Pushes the query down to the shards. If that is declined, the query bypasses the cache, because
   * the cached sums were added in another order and so are rounded differently.
   */
  private RangeCache.Answer evaluateInShards(
      Query query, boolean isCached, Read read, Querier series) {
    return pushDown
        .attempt(
            query.text,
            series,
            UnaryOperator.identity(),
            read.budget(),
            source -> evaluateFrom(source, query, isCached, read, series))
        .orElseGet(() -> aggregateHere(query, false, read, series));
  }

  private RangeCache.Answer aggregateHere(
      Query query, boolean isCached, Read read, Querier series) {
    SeriesSource source =
        pushDown.withoutAggregations(query.text, series, UnaryOperator.identity());
    return evaluateFrom(source, query, isCached, read, series);
  }

  /** {@code series} holds what the source selects. */
  private RangeCache.Answer evaluateFrom(
      SeriesSource source, Query query, boolean isCached, Read read, Querier series) {
    PooledBudget budget = read.budget();
    RangeCache.Evaluation evaluation =
        (startMs, endMs) -> {
          series.close(); // releases the selection of an earlier partial evaluation
          QueryLimits left = query.within.withTimeout(read.left());
          return query.stepMs == 0
              ? engine.instant(query.expr, startMs, source, left, budget)
              : engine.range(query.expr, startMs, endMs, query.stepMs, source, left, budget);
        };
    return isCached
        ? cache.evaluate(query, read.quota().max(), read.storage(), budget, evaluation)
        : RangeCache.Answer.of(evaluation.of(query.startMs, query.endMs));
  }

  /**
   * Adds the limit that was reached to the engine's error. That has Prometheus's wording, which
   * names neither the flag nor its value.
   */
  private ApiError withSamplesLimit(QueryLimitExceeded e, SampleQuota quota) {
    String message = String.valueOf(e.getMessage());
    long ofNode = reads.limits().samplesMax();
    boolean isOfTenant = quota.max() < ofNode;
    if (message.contains("too many samples")) {
      message +=
          (isOfTenant
                  ? ": " + quota + "; ask"
                  : ": --query.max-samples is " + ofNode + "; raise it, or ask")
              + " for fewer series, a larger step or a shorter time";
    } else if (isOfTenant && message.contains("the limit of " + quota.max() + ";")) {
      message += " (" + quota + ")";
    }
    return new ApiError(ApiError.Type.EXECUTION, message);
  }

  /** Describes the query's size for an error message, so that the user can reduce it. */
  private static String size(long steps, Querier series) {
    if (series.hasFailed()) {
      return "the query selects too many series: ";
    }
    long megabytes = (steps * series.count() * Double.BYTES) >> 20;
    if (megabytes == 0) {
      return ""; // steps and series are not what made it large
    }
    return "the query asks for "
        + steps
        + " steps of "
        + series.count()
        + " series, "
        + megabytes
        + " MiB for the values alone: ";
  }

  private HttpReply format(HttpRequest request) throws ApiError, InterruptedException {
    String query = new ReadParameters(request).text("query");
    return reads.answerFromText(
        request,
        budget -> {
          String formatted = Printer.print(engine.parse(query, budget), budget);
          return PrometheusApi.success(json -> json.string(formatted));
        });
  }

  private HttpReply parse(HttpRequest request) throws ApiError, InterruptedException {
    String query = new ReadParameters(request).text("query");
    return reads.answerFromText(
        request,
        budget -> {
          Expr expr = engine.parse(query, budget);
          return PrometheusApi.success(json -> new ParseTree(query, json).write(expr));
        });
  }

  /** Logs slow queries to a dedicated logger, one JSON object per line. Thread-safe. */
  static final class SlowQueries {

    /** Longer queries are truncated in the log. */
    static final int QUERY_LENGTH_MAX = 2_000;

    private static final Logger log = LoggerFactory.getLogger("io.rafttsdb.node.query.SlowQueries");

    private final Duration threshold;
    private final LongAdder count = new LongAdder();

    /** A query as it was sent; it may have failed before it was parsed. */
    record Asked(String text, long startMs, long endMs, long stepMs) {}

    /** Logs queries slower than the threshold; zero disables the log. */
    SlowQueries(Duration threshold) {
      this.threshold = threshold;
    }

    long count() {
      return count.sum();
    }

    /** {@code client} is the client's address. */
    void ended(
        Asked query,
        String client,
        QueryReport.Asked source,
        Duration duration,
        long samples,
        String status) {
      if (!threshold.isPositive() || duration.compareTo(threshold) <= 0) {
        return;
      }
      count.increment();
      byte[] line =
          JsonOutput.bytes(json -> {
            json.open().field("query", shortened(query.text));
            json.key("start").time(query.startMs);
            json.key("end").time(query.endMs);
            json.key("step").time(query.stepMs);
            json.key("duration").time(duration.toMillis());
            json.field("samples", samples).field("client", client).field("status", status);
            for (var each :
                List.of(
                    Map.entry("user", source.caller().user()),
                    Map.entry("grafanaUser", source.grafanaUser()),
                    Map.entry("dashboard", source.dashboard()),
                    Map.entry("panel", source.panel()))) {
              if (!each.getValue().isEmpty()) {
                json.field(each.getKey(), each.getValue());
              }
            }
            json.close();
          });
      log.info("{}", new String(line, UTF_8));
    }

    private static String shortened(String query) {
      return query.length() <= QUERY_LENGTH_MAX
          ? query
          : query.substring(0, QUERY_LENGTH_MAX) + "... (" + query.length() + " characters)";
    }
  }
}
