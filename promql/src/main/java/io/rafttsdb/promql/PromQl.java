package io.rafttsdb.promql;

import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Expr.ValueType;
import io.rafttsdb.promql.eval.Budget;
import io.rafttsdb.promql.eval.Evaluator;
import io.rafttsdb.promql.eval.Grid;
import io.rafttsdb.promql.eval.MetricNames;
import io.rafttsdb.promql.eval.Plan;
import io.rafttsdb.promql.eval.PushPlan;
import io.rafttsdb.promql.eval.PushedQuery;
import io.rafttsdb.promql.eval.QueryHelpers;
import io.rafttsdb.promql.eval.RangeSlices;
import io.rafttsdb.promql.eval.ShardAnswers;
import io.rafttsdb.promql.eval.ShardEvaluation;
import io.rafttsdb.promql.eval.ShardText;
import io.rafttsdb.promql.function.Functions.Types;
import io.rafttsdb.promql.parse.Feature;
import io.rafttsdb.promql.parse.Parser;
import io.rafttsdb.promql.value.Annotations;
import io.rafttsdb.promql.value.PushedRow;
import io.rafttsdb.promql.value.QueryException.EvaluationError;
import io.rafttsdb.promql.value.QueryException.InvalidQuery;
import io.rafttsdb.promql.value.QueryException.QueryLimitExceeded;
import io.rafttsdb.promql.value.QueryResult;
import io.rafttsdb.promql.value.QueryResult.QueryStats;
import io.rafttsdb.promql.value.Value;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.SeriesView;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * The query engine. It holds only configuration, so any number of queries may run at once. Each
 * runs on the calling thread, assisted by {@link QueryHelpers}; interrupting that thread cancels
 * it.
 */
public final class PromQl {

  /** Maximum distance of a query's times from 1970, so that time arithmetic can't overflow. */
  private static final long TIME_MAX_MS = 1L << 60;

  /**
   * A window of more than this (about 87,000 floats, or 1,000 histograms of 160 buckets) is read in
   * slices if its function allows that. Shorter ones are faster to hold and slide.
   */
  private static final long WINDOW_BYTES_MAX = 2 << 20;

  private final QueryLimits limits;
  private final Set<Feature> features;
  private final MetricNames names;
  private final QueryHelpers helpers;
  private final long windowBytesMax;

  public PromQl(QueryLimits limits) {
    this(limits, Feature.none());
  }

  public PromQl(QueryLimits limits, Set<Feature> features) {
    this(limits, features, QueryHelpers.NONE);
  }

  public PromQl(QueryLimits limits, Set<Feature> features, QueryHelpers helpers) {
    this(limits, features, helpers, WINDOW_BYTES_MAX);
  }

  PromQl(QueryLimits limits, Set<Feature> features, QueryHelpers helpers, long windowBytesMax) {
    this.windowBytesMax = windowBytesMax;
    this.limits = limits;
    this.features = Set.copyOf(features);
    this.names =
        new MetricNames(
            features.contains(Feature.DELAYED_NAME_REMOVAL),
            features.contains(Feature.TYPE_AND_UNIT_LABELS));
    this.helpers = helpers;
  }

  /** For a query that does not come from a request, such as a command's argument. */
  public Expr parse(String query) {
    return parse(query, RequestBudget.UNLIMITED);
  }

  /** The memory of the tree and its regular expressions stays charged to the request. */
  public Expr parse(String query, RequestBudget request) {
    return Parser.parse(query, features, request);
  }

  public QueryResult instant(Expr expr, long timeMs, SeriesSource source) {
    return instant(expr, timeMs, source, limits, RequestBudget.UNLIMITED);
  }

  /**
   * An instant query with its own limits. The caller releases what is still charged to the request
   * at the end; the result holds {@link QueryStats#resultBytes} of it.
   */
  public QueryResult instant(
      Expr expr, long timeMs, SeriesSource source, QueryLimits within, RequestBudget request) {
    checkTime(timeMs);
    Budget budget = budget(within, request);
    Plan plan =
        new Plan(expr, Grid.at(timeMs), timeMs, 0, within.lookback(), within.subqueryStep());
    return evaluate(plan, source, budget, Evaluator::instant);
  }

  /** At {@code startMs}, {@code startMs + stepMs} and so on, up to {@code endMs}. */
  public QueryResult range(Expr expr, long startMs, long endMs, long stepMs, SeriesSource source) {
    return range(expr, startMs, endMs, stepMs, source, limits, RequestBudget.UNLIMITED);
  }

  public QueryResult range(
      Expr expr,
      long startMs,
      long endMs,
      long stepMs,
      SeriesSource source,
      QueryLimits within,
      RequestBudget request) {
    checkTime(startMs);
    checkTime(endMs);
    if (stepMs <= 0 || endMs < startMs) {
      throw new InvalidQuery(
          "invalid query range from "
              + startMs
              + " to "
              + endMs
              + " ms in steps of "
              + stepMs
              + " ms");
    }
    ValueType type = Types.of(expr);
    if (type == ValueType.STRING || type == ValueType.RANGE_VECTOR) {
      throw new InvalidQuery(
          String.format(
              Locale.ROOT,
              "invalid expression type \"%s\" for range query, must be Scalar or instant Vector",
              type.words()));
    }
    long count = (endMs - startMs) / stepMs + 1;
    if (count > within.samplesMax() || count > Integer.MAX_VALUE / 2) {
      throw new QueryLimitExceeded(
          "query of "
              + count
              + " steps exceeds the limit of "
              + within.samplesMax()
              + "; use a larger step or a shorter range");
    }
    Grid grid = new Grid(startMs, stepMs, (int) count);
    Budget budget = budget(within, request);
    Plan plan = new Plan(expr, grid, endMs, stepMs, within.lookback(), within.subqueryStep());
    return evaluate(plan, source, budget, Evaluator::range);
  }

  /**
   * Whether evaluating the range in slices, of at least two steps each, gives a bit-identical
   * result.
   */
  public boolean isDivisible(Expr expr, long stepMs, QueryLimits within) {
    return hasPlainNames()
        && RangeSlices.areIndependent(expr, stepMs, within.subqueryStep().toMillis());
  }

  private boolean hasPlainNames() {
    return !features.contains(Feature.DELAYED_NAME_REMOVAL)
        && !features.contains(Feature.TYPE_AND_UNIT_LABELS);
  }

  /**
   * A shard's part of {@link ShardedSource#selectAndAggregate}. The answer and the parsed query
   * stay charged to the budget.
   *
   * @param selected the shard's series for all selections
   * @throws IllegalArgumentException if the request is malformed
   */
  public byte[] aggregate(byte[] request, List<List<SeriesView>> selected, RequestBudget budget) {
    return new ShardEvaluation(helpers, windowBytesMax, budget).answer(request, selected);
  }

  /**
   * On a shard that is not the asker's: passes on rows in place of those series whose columns are
   * smaller than their chunks, and returns the other series. The result stays charged.
   *
   * @param selections their number, including those that are not plain
   */
  public List<List<SeriesView>> computeColumns(
      byte[] request,
      int selections,
      List<List<SeriesView>> plain,
      RequestBudget budget,
      BiConsumer<Labels, byte[]> rows) {
    return new ShardEvaluation(helpers, windowBytesMax, budget)
        .columns(request, selections, plain, rows);
  }

  /**
   * For a divisible query: samples after the returned time can't affect steps up to {@code timeMs}.
   */
  public long newestSampleMs(Expr expr, long timeMs, long stepMs, QueryLimits within) {
    Plan plan =
        new Plan(expr, Grid.at(timeMs), timeMs, stepMs, within.lookback(), within.subqueryStep());
    return plan.selections().stream().mapToLong(Selection::maxMs).max().orElse(Long.MIN_VALUE);
  }

  /** What a query that has been evaluated selects. An instant query has a step of 0. */
  public List<Selection> selections(
      Expr expr, long startMs, long endMs, long stepMs, QueryLimits within) {
    Grid grid =
        stepMs == 0
            ? Grid.at(startMs)
            : new Grid(startMs, stepMs, (int) ((endMs - startMs) / stepMs + 1));
    return new Plan(expr, grid, endMs, stepMs, within.lookback(), within.subqueryStep())
        .selections();
  }

  /** The matchers of all that a query may select at any time, also of what its functions add. */
  public static List<List<Matcher>> selectors(Expr expr) {
    List<List<Matcher>> all = new ArrayList<>();
    addSelectors(expr, all);
    return all;
  }

  private static void addSelectors(Expr expr, List<List<Matcher>> all) {
    switch (expr) {
      case Expr.VectorSelector selector -> all.add(selector.matchers());
      case Expr.Call call when call.function().equals("info") -> {
        addSelectors(call.arguments().getFirst(), all);
        all.add(Plan.infoMatchers(call));
      }
      default -> expr.children().forEach(child -> addSelectors(child, all));
    }
  }

  private static void checkTime(long timeMs) {
    if (Math.abs(timeMs) > TIME_MAX_MS) {
      throw new EvaluationError("time of " + timeMs + " ms is out of bounds");
    }
  }

  /** Starts the query's timeout. */
  private static Budget budget(QueryLimits within, RequestBudget request) {
    return new Budget(within.samplesMax(), System.nanoTime() + within.timeout().toNanos(), request);
  }

  private QueryResult evaluate(
      Plan plan, SeriesSource source, Budget budget, Function<Evaluator, Value> shape) {

    long beginNanos = System.nanoTime();
    Input input = select(plan, source, budget, new HashSet<>());
    long selectedNanos = System.nanoTime();
    Evaluator evaluator =
        new Evaluator(plan, input.series, input.pushed, budget, helpers, names, windowBytesMax);
    Value value = shape.apply(evaluator);
    QueryStats stats =
        new QueryStats(
            evaluator.samplesPerStep(),
            input.seriesCount(),
            budget.peak(),
            budget.keptBytes(),
            selectedNanos - beginNanos,
            System.nanoTime() - selectedNanos);
    Annotations annotations = evaluator.annotations;
    return new QueryResult(value, annotations.warnings(), annotations.infos(), stats);
  }

  private record Input(List<List<SeriesView>> series, ShardAnswers pushed) {
    long seriesCount() {
      return series.isEmpty()
          ? -1
          : pushed.seriesCount() + series.stream().mapToLong(List::size).sum();
    }
  }

  /** {@code asSamples} has the selections of which no columns are wanted. */
  private Input select(Plan plan, SeriesSource source, Budget budget, Set<Selection> asSamples) {
    if (source instanceof ShardedSource shards) {
      PushPlan pushed =
          PushPlan.of(
              plan,
              features,
              each -> shards.pushesAggregations() && hasPlainNames() && shards.isStored(each),
              each -> shards.pushesColumns() && !asSamples.contains(each) && shards.isStored(each));
      if (pushed.hasAggregations()) {
        shards.noteAggregation();
      }
      if (!pushed.isEmpty()) {
        ShardText text = ShardText.of(shards.queryText(), plan, budget);
        byte[] request = PushedQuery.of(text, features, pushed, budget).encode(budget.request());
        ShardedSource.Selected selected =
            shards.selectAndAggregate(pushed.selections(), pushed.plainCount(), request);
        List<List<SeriesView>> series = pushed.inPlanOrder(selected.series());
        ShardAnswers answers =
            ShardAnswers.of(pushed, text, selected.answers(), budget.costs())
                .withRows(pushed, selected.rows(), selected.replacedCount(), series, budget);
        if (asSamples.addAll(answers.withTwins(plan, names, budget))) {
          selected.rows().forEach(PushedRow::release);
          return select(plan, source, budget, asSamples);
        }
        return new Input(series, answers);
      }
    }
    return new Input(source.select(plan.selections()), ShardAnswers.NONE);
  }
}
