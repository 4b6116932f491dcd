package io.rafttsdb.promql.eval;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Expr.Aggregation;
import io.rafttsdb.promql.ast.Expr.Call;
import io.rafttsdb.promql.ast.Expr.MatrixSelector;
import io.rafttsdb.promql.ast.Expr.Subquery;
import io.rafttsdb.promql.ast.Expr.VectorSelector;
import io.rafttsdb.promql.ast.Modifiers;
import io.rafttsdb.promql.ast.Modifiers.At;
import io.rafttsdb.promql.ast.Modifiers.RangeEnds;
import io.rafttsdb.promql.eval.Grid.Lookback;
import io.rafttsdb.promql.function.EndValues;
import io.rafttsdb.promql.function.Function;
import io.rafttsdb.promql.function.Functions;
import io.rafttsdb.promql.value.QueryException.QueryLimitExceeded;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.Selection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What is known about a query before any sample is read: exactly which samples each selector needs,
 * and which subtrees are step-invariant. Nodes are keyed by identity.
 */
public final class Plan {

  private static final Comparator<Matcher> MATCHER_ORDER =
      Comparator.comparing(Matcher::name)
          .thenComparing(Matcher::type)
          .thenComparing(Matcher::value);

  /** Keys are ordered, not hashed: the hashes of a query's texts can be made to collide. */
  private static final Comparator<Key> KEY_ORDER =
      Comparator.comparingLong(Key::minMs)
          .thenComparingLong(Key::maxMs)
          .thenComparing(Key::matchers, (a, b) -> Arrays.compare(a, b, MATCHER_ORDER));

  @SuppressWarnings("ArrayRecordComponent") // compared by KEY_ORDER
  private record Key(Matcher[] matchers, long minMs, long maxMs) {}

  /** The query with its constants replaced; the plan is about the nodes of this tree. */
  public final Expr expr;

  public final Grid query;
  final long endMs;
  final long stepMs;
  final long lookbackMs;
  final long subqueryStepMs; // of those that give none
  private final List<Selection> selections = new ArrayList<>();
  private final Map<Key, Integer> distinct = new TreeMap<>(KEY_ORDER); // places in selections
  private final IdentityHashMap<VectorSelector, Integer> places = new IdentityHashMap<>();
  private final IdentityHashMap<Call, VectorSelector> infoSelectors = new IdentityHashMap<>();
  private final Set<Expr> invariant = Collections.newSetFromMap(new IdentityHashMap<>());

  /** By each of their {@link DeltaSubquery#carriers}. */
  private final IdentityHashMap<Expr, DeltaSubquery> deltaSubqueries = new IdentityHashMap<>();

  /**
   * The selectors in a subquery that deltas can't pass as they are, with the function that needs a
   * total.
   */
  private final IdentityHashMap<VectorSelector, String> needingTotals = new IdentityHashMap<>();

  /** {@code endMs} may be after the last step; {@code stepMs} is 0 for an instant query. */
  public Plan(
      Expr parsed, Grid query, long endMs, long stepMs, Duration lookback, Duration subqueryStep) {
    this.expr =
        new QueryConstants(query.startMs() / 1000.0, endMs / 1000.0, stepMs / 1000.0).in(parsed);
    this.query = query;
    this.endMs = endMs;
    this.stepMs = stepMs;
    this.lookbackMs = lookback.toMillis();
    this.subqueryStepMs = subqueryStep.toMillis();
    visit(expr, query);
  }

  /** The reference times of a selector or subquery; none if the grid is empty. */
  Lookback lookback(Modifiers modifiers, Grid grid) {
    long firstMs =
        switch (modifiers.at()) {
          case null -> grid.startMs();
          case At.Time(long timeMs) -> timeMs;
          case At.Start() -> query.startMs();
          case At.End() -> endMs;
        };
    long stepMs = modifiers.at() == null ? grid.stepMs() : 0;
    return new Lookback(firstMs - modifiers.offsetMs(), stepMs, grid.count());
  }

  public List<Selection> selections() {
    return selections;
  }

  /** False for a selector in a subquery without steps. */
  boolean reads(VectorSelector selector) {
    return places.containsKey(selector);
  }

  int place(VectorSelector selector) {
    return requireNonNull(places.get(selector), "the selector was not planned");
  }

  int[] selectorsPerSelection() {
    int[] counts = new int[selections.size()];
    places.values().forEach(place -> counts[place]++);
    return counts;
  }

  boolean isInvariant(Expr expr) {
    return invariant.contains(expr);
  }

  boolean carriesDeltas(Expr expr) {
    return deltaSubqueries.containsKey(expr);
  }

  /** For an expression that {@link #carriesDeltas}. */
  DeltaSubquery deltaSubquery(Expr carrier) {
    return requireNonNull(deltaSubqueries.get(carrier), "the expression carries no deltas");
  }

  /** Over what time a selector adds up deltas at each step; 0 if it does not. */
  long deltaStepMs(VectorSelector selector) {
    return carriesDeltas(selector) ? deltaSubquery(selector).stepMs : 0;
  }

  /** Whether the selector gives zeros between its deltas. */
  boolean givesZeros(VectorSelector selector) {
    return carriesDeltas(selector) && deltaSubquery(selector).givesZeros(selector);
  }

  /** See {@link DeltaSubquery#needsOneKind}. */
  boolean needsOneKind(Aggregation aggregation) {
    return carriesDeltas(aggregation) && deltaSubquery(aggregation).needsOneKind(aggregation);
  }

  /** The function that would take the selector's deltas for totals, if there is one. */
  @Nullable String needingTotal(VectorSelector selector) {
    return needingTotals.get(selector);
  }

  /** Records what the node's selectors need; returns whether it is step-invariant. */
  private boolean visit(Expr expr, Grid grid) {
    boolean same =
        switch (expr) {
          case VectorSelector selector -> {
            boolean isSmoothed = selector.modifiers().ends() == RangeEnds.SMOOTHED;
            select(selector, lookbackMs, isSmoothed ? lookbackMs : 0, grid);
            yield selector.modifiers().at() != null;
          }
          case MatrixSelector(VectorSelector selector, long rangeMs, var _, var _) -> {
            EndValues ends = ends(selector.modifiers());
            select(selector, rangeMs + ends.beforeMs(), ends.afterMs(), grid);
            yield selector.modifiers().at() != null;
          }
          case Subquery subquery -> {
            // A constant operand is not enough: the number of inner steps in the range varies.
            visit(subquery.operand(), steps(subquery, grid));
            yield subquery.modifiers().at() != null;
          }
          case Call call when call.function().equals("info") -> {
            visit(call.arguments().getFirst(), grid);
            selectInfo(call, grid);
            yield false;
          }
          case Call call -> {
            if (Deltas.areTotaledBy(call.function())
                && RangeCall.range(call) instanceof Subquery subquery) {
              long innerMs = steps(subquery, grid).stepMs();
              Lookback ends = lookback(subquery.modifiers(), grid);
              DeltaSubquery deltas = new DeltaSubquery(call.function(), subquery, innerMs, ends);
              deltas.carriers.forEach(each -> deltaSubqueries.put(each, deltas));
              DeltaSubquery.untotaled(subquery).stream()
                  .filter(each -> !carriesDeltas(each))
                  .forEach(each -> needingTotals.put(each, call.function()));
            }
            yield visitChildren(call, grid) && !usesTime(call);
          }
          default -> visitChildren(expr, grid);
        };
    if (same) {
      invariant.add(expr);
    }
    return same;
  }

  private boolean visitChildren(Expr expr, Grid grid) {
    boolean same = true;
    for (Expr child : expr.children()) {
      same &= visit(child, grid);
    }
    return same;
  }

  /** Whether a call's value depends on the step's time beyond its arguments. */
  private static boolean usesTime(Call call) {
    return switch (call.function()) {
      case "time", "timestamp", "predict_linear" -> true;
      // Date functions without an argument use the step's time.
      default ->
          call.arguments().isEmpty() && Functions.of(call.function()) instanceof Function.PerPoint;
    };
  }

  /** How far beyond its range a selector needs samples. */
  EndValues ends(Modifiers modifiers) {
    return switch (modifiers.ends()) {
      case PLAIN -> EndValues.NONE;
      case ANCHORED -> new EndValues(RangeEnds.ANCHORED, lookbackMs, 0);
      case SMOOTHED -> new EndValues(RangeEnds.SMOOTHED, lookbackMs, lookbackMs);
    };
  }

  private void select(VectorSelector selector, long rangeMs, long afterMs, Grid grid) {
    if (grid.count() == 0) {
      return;
    }
    Lookback times = lookback(selector.modifiers(), grid);
    long beforeMs = Math.max(rangeMs, deltaStepMs(selector));
    long fromMs = times.firstMs() - beforeMs + 1; // after toMs if the range is 0
    long toMs = times.lastMs() + afterMs;
    add(selector, Math.min(fromMs, toMs), toMs);
  }

  /** Selectors with the same matchers, in any order, and the same times share one selection. */
  private void add(VectorSelector selector, long minMs, long maxMs) {
    Matcher[] matchers = selector.matchers().toArray(Matcher[]::new);
    Arrays.sort(matchers, MATCHER_ORDER);
    Integer earlier = distinct.putIfAbsent(new Key(matchers, minMs, maxMs), selections.size());
    places.put(selector, earlier == null ? selections.size() : earlier);
    if (earlier == null) {
      selections.add(new Selection(selector.matchers(), minMs, maxMs));
    }
  }

  /**
   * The selector for a call's info series. They are looked up at the step's time but, as in
   * Prometheus, only within the time range of the call's first selector.
   */
  VectorSelector infoSelector(Call call) {
    return requireNonNull(infoSelectors.get(call), "the call was not planned");
  }

  /** The matchers of the info series of a call of {@code info}. */
  public static List<Matcher> infoMatchers(Call call) {
    List<Matcher> matchers = new ArrayList<>();
    if (call.arguments().size() > 1) {
      matchers.addAll(((VectorSelector) call.arguments().get(1)).matchers());
    }
    List<Matcher> ofName =
        matchers.stream().filter(matcher -> matcher.name().equals(Labels.METRIC_NAME)).toList();
    if (ofName.isEmpty()) {
      matchers.add(new Matcher(Matcher.Type.EQUAL, Labels.METRIC_NAME, InfoLabels.DEFAULT_METRIC));
    } else if (ofName.stream().allMatch(Plan::isNegative)) {
      matchers.add(new Matcher(Matcher.Type.REGEX, Labels.METRIC_NAME, InfoLabels.ANY_METRIC));
    }
    return matchers;
  }

  private void selectInfo(Call call, Grid grid) {
    VectorSelector selector = new VectorSelector(infoMatchers(call), Modifiers.NONE, call.span());
    infoSelectors.put(call, selector);
    if (grid.count() > 0) {
      List<VectorSelector> ofBase = Expr.selectors(call.arguments().getFirst());
      Lookback times =
          lookback(ofBase.isEmpty() ? Modifiers.NONE : ofBase.getFirst().modifiers(), grid);
      add(selector, times.firstMs() - lookbackMs + 1, times.lastMs());
    }
  }

  private static boolean isNegative(Matcher matcher) {
    return matcher.type() == Matcher.Type.NOT_EQUAL || matcher.type() == Matcher.Type.NOT_REGEX;
  }

  /** The steps at which a subquery's operand is evaluated for all steps of the grid around it. */
  Grid steps(Subquery subquery, Grid grid) {
    long stepMs = subquery.stepMs() > 0 ? subquery.stepMs() : subqueryStepMs;
    if (grid.count() == 0) {
      return new Grid(0, stepMs, 0);
    }
    Modifiers modifiers = subquery.modifiers();
    Lookback times = lookback(modifiers, grid);
    long firstMs = (Math.floorDiv(times.firstMs() - subquery.rangeMs(), stepMs) + 1) * stepMs;
    long count = Math.floorDiv(times.lastMs() - firstMs, stepMs) + 1;
    if (count > Integer.MAX_VALUE / 2) {
      throw new QueryLimitExceeded(
          "subquery of "
              + count
              + " steps exceeds the limit of "
              + Integer.MAX_VALUE / 2
              + "; use a larger step or a shorter range");
    }
    return new Grid(firstMs, stepMs, (int) Math.max(0, count));
  }
}
