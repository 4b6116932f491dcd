package io.rafttsdb.node.query;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.admission.MemoryRefused;
import io.rafttsdb.node.admission.PerTenant;
import io.rafttsdb.node.admission.PooledBudget;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.api.Permits;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.read.Demand;
import io.rafttsdb.promql.PromQl;
import io.rafttsdb.promql.QueryLimits;
import io.rafttsdb.promql.SeriesSource;
import io.rafttsdb.promql.ast.DurationText;
import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.value.QueryException.InvalidQuery;
import io.rafttsdb.promql.value.QueryException.QueryLimitExceeded;
import io.rafttsdb.promql.value.QueryResult;
import io.rafttsdb.storage.api.QueryFailure.ReadCanceled;
import io.rafttsdb.storage.api.TenantLimit;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SampleKind;
import io.rafttsdb.storage.model.Samples;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.SeriesView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Runs the queries of rules. They share the memory and limits of other queries, but not their
 * lookback, and have their own permits, so that dashboards don't delay them. Thread-safe.
 */
public final class RuleQueries {

  private static final Duration MEMORY_WAIT = Duration.ofSeconds(10);

  /** Reserved before an evaluation starts; it requests more as needed. */
  private static final long QUERY_BYTES = 64 << 10;

  /** The buffers and the compressor of a reply. */
  private static final long REPLY_BYTES = 512 << 10;

  /**
   * A group may take this many timeouts, so that one rule that times out does not fail the rest.
   */
  private static final int TIMEOUTS_PER_GROUP = 2;

  /** An entry in a set, and the object of its labels. */
  private static final long FOUND_BYTES = 96;

  private static final Duration STALL_TIME = Duration.ofSeconds(1);

  /** After a longer wait for the shards, the caller's idea of the present is outdated. */
  private static final Duration VIEW_WAIT_MAX = Duration.ofSeconds(15);

  /** Set from a request for a view until any such request succeeds. */
  private final AtomicReference<@Nullable Deadline> stall = new AtomicReference<>();

  private final Reads reads;

  private final PromQl engine;
  private final PushDown pushDown;
  private final QueryLimits limits;
  private final Supplier<Duration> subqueryStep;

  RuleQueries(Reads reads, PromQl engine, PushDown pushDown, Supplier<Duration> subqueryStep) {
    this.reads = reads;
    this.engine = engine;
    this.pushDown = pushDown;
    this.limits = reads.limits();
    this.subqueryStep = subqueryStep;
  }

  @FunctionalInterface
  public interface Work<T> {
    T with(View storage) throws ApiError, InterruptedException;
  }

  /**
   * Runs the evaluation of a group, with one budget and one deadline. It sees all writes
   * acknowledged before the call, using one read index.
   *
   * @param interval the group's; the operator's may take that long even if the query timeout is
   *     shorter
   * @param stateBytes the memory for the group's stored state. It is waited for and never refused
   *     as too large: the store limits it, and without it no firing alert could be sent again.
   */
  public <T> T evaluate(RuleOwner owner, Duration interval, LongSupplier stateBytes, Work<T> work)
      throws ApiError, InterruptedException {
    Duration timeouts = limits.timeout().multipliedBy(TIMEOUTS_PER_GROUP);
    Duration timeout =
        (!owner.isTenant() && interval.compareTo(timeouts) > 0) ? interval : timeouts;
    ShardedStorage storage = storage(owner, timeout);
    return reads
        .permits(owner.isTenant() ? Reads.Kind.TENANT_RULE_GROUP : Reads.Kind.RULE_GROUP)
        .call(
            owner.tenant(),
            limits.timeout(),
            () -> {
              // At most half, so that the rules can still run, and resolve those alerts.
              long bytes = Math.min(stateBytes.getAsLong(), memoryBytesMax(owner) / 2);
              try (PooledBudget budget =
                  groupBudget(owner.tenant(), QUERY_BYTES + bytes, timeout)) {
                budget.charge(Math.min(bytes, budget.memory().bytes()));
                return work.with(new View(owner, storage, budget));
              }
            });
  }

  /** For the evaluation of a tenant's group that is expected to take long. */
  public <T> T amongSlow(String tenant, Permits.Work<T> work)
      throws ApiError, InterruptedException {
    return reads.permits(Reads.Kind.SLOW_TENANT_RULE_GROUP).call(tenant, limits.timeout(), work);
  }

  private long memoryBytesMax(RuleOwner owner) {
    return reads.memory().numbers().bytesMax() / (owner.isTenant() ? PerTenant.SHARE : 1);
  }

  /** Whether this node's latest attempts at rules have failed to reach some shard. */
  public boolean isStalled() {
    Deadline limit = stall.get();
    return limit != null && limit.left().isZero();
  }

  /** Returns once all shards can be read. */
  public void awaitShards() throws ApiError, InterruptedException {
    ShardedStorage _ = storage(RuleOwner.OPERATOR, limits.timeout());
  }

  /** The group's own time begins only when it has its permit and its memory. */
  private ShardedStorage storage(RuleOwner owner, Duration groupTimeout)
      throws ApiError, InterruptedException {
    Duration timeout = groupTimeout.plus(Permits.WAIT_MAX).plus(MEMORY_WAIT);
    Deadline fresh = Deadline.after(VIEW_WAIT_MAX);
    stall.compareAndSet(null, Deadline.after(STALL_TIME));
    try {
      ShardedStorage storage = reads.view(Demand.ofRule(owner.label()), timeout).storage();
      // Shard 0 has the groups' slots and alerts. And if rules that select nothing went on while a
      // shard is down, the watchdog alert would hide that all the others fail.
      storage.awaitAll();
      stall.set(null);
      if (fresh.left().isZero()) {
        throw ApiError.unavailable("a shard has only just become available; retrying");
      }

      return storage;
    } catch (ApiError.Unchecked | MemoryRefused | ReadCanceled e) {
      throw ApiError.of(e);
    }
  }

  @FunctionalInterface
  public interface Answer {
    HttpReply with(RequestBudget budget) throws ApiError;
  }

  /**
   * Answers a read of the rules API. The budget lasts until the reply is sent, and has room for
   * {@code writingBytes} even then, when a refusal could only cut the reply short. As stored rules
   * and alerts must stay readable, that room is waited for, and not refused as too large.
   */
  public HttpReply reply(String tenant, long writingBytes, Answer answer)
      throws ApiError, InterruptedException {
    PooledBudget budget =
        new PooledBudget(
            reads.memory().takeFor(tenant, REPLY_BYTES + writingBytes, MEMORY_WAIT),
            Deadline.after(limits.timeout()));
    boolean isHeld = false;
    try {
      budget.charge(budget.memory().bytes());
      HttpReply reply = answer.with(budget).holding(budget::close);
      isHeld = true;
      return reply;
    } finally {
      if (!isHeld) {
        budget.close();
      }
    }
  }

  /** A budget for a change of rules. It waits until so much memory is free. */
  public PooledBudget budget(String tenant, long expectedBytes)
      throws ApiError, InterruptedException {
    try {
      return new PooledBudget(
          reads.memory().takeFor(tenant, expectedBytes, MEMORY_WAIT),
          Deadline.after(limits.timeout()));
    } catch (MemoryRefused e) {
      throw ApiError.of(e);
    }
  }

  /** A budget that does not queue behind dashboards. It waits until so much memory is free. */
  public PooledBudget urgentBudget(String tenant, long bytes)
      throws ApiError, InterruptedException {
    return groupBudget(tenant, bytes, limits.timeout());
  }

  private PooledBudget groupBudget(String tenant, long bytes, Duration timeout)
      throws ApiError, InterruptedException {
    try {
      return new PooledBudget(
          reads.memory().takeUrgentFor(tenant, bytes, MEMORY_WAIT), Deadline.after(timeout));
    } catch (MemoryRefused e) {
      throw ApiError.of(e);
    }
  }

  /** The storage and the budget for one evaluation of a group. Not thread-safe. */
  public final class View {
    private final RuleOwner owner;
    private final ShardedStorage storage;
    private final PooledBudget group;
    private final RequestBudget budget = new RuleBudget();
    private Deadline ofRule;

    private View(RuleOwner owner, ShardedStorage storage, PooledBudget group) {
      this.owner = owner;
      this.storage = storage;
      this.group = group;
      this.ofRule = group.deadline();
    }

    /** The group's budget, which also checks the timeout of the current rule. */
    public RequestBudget budget() {
      return budget;
    }

    public RuleOwner owner() {
      return owner;
    }

    /** The most memory that the node has for all reads of the owner. */
    public long memoryBytesMax() {
      return RuleQueries.this.memoryBytesMax(owner);
    }

    /** A view with the same budget that includes all writes acknowledged until now. */
    public View renewed() throws ApiError, InterruptedException {
      return new View(owner, storage(owner, group.deadline().left()), group);
    }

    private final class RuleBudget implements RequestBudget {
      @Override
      public void charge(long bytes) {
        group.charge(bytes);
      }

      @Override
      public void release(long bytes) {
        group.release(bytes);
      }

      @Override
      public void checkDeadline() {
        group.checkDeadline();
        ofRule.check();
      }
    }

    /** Starts the timeout of a rule, for its expression and its templates together. */
    public void beginRule() {
      ofRule = Deadline.after(limits.timeout());
    }

    /**
     * Moves the rule's deadline to half of the time that it and its group have left, for a step
     * that the rule can do without. The result restores the deadline.
     */
    public Runnable halveTimeLeft() {
      Deadline whole = ofRule;
      ofRule = Deadline.after(whole.leftUpTo(group.deadline().left()).dividedBy(2));
      return () -> ofRule = whole;
    }

    /** Returns the memory that a rule needed only while it ran to the other reads. */
    public void endRule() {
      ofRule = group.deadline();
      group.memory().keepUsed();
    }

    private long samplesMax() {
      long own = owner.settings().querySamplesMaxOf(owner.tenant());
      return own == 0 ? limits.samplesMax() : Math.min(own, limits.samplesMax());
    }

    /** What a failure of a query or of the budget means for a rule. */
    public ApiError error(RuntimeException failure) {
      ApiError error = ApiError.of(failure);
      if (failure instanceof QueryLimitExceeded
          && String.valueOf(failure.getMessage()).contains("too many samples")) {
        return new ApiError(
            error.type(),
            error.getMessage()
                + (samplesMax() < limits.samplesMax()
                    ? ": "
                        + TenantLimit.QUERY_SAMPLES.setting()
                        + " is "
                        + samplesMax()
                        + "; select"
                    : ": --query.max-samples is " + samplesMax() + "; raise it, or select")
                + " fewer series or a shorter range");
      }
      if (error.type() != ApiError.Type.TIMEOUT) {
        return error;
      }
      return new ApiError(
          ApiError.Type.TIMEOUT,
          group.deadline().left().isZero()
              ? "the group timed out, after its interval or twice --query.timeout: split the group,"
                  + " or make its slow rules cheaper"
              : "the rule timed out after "
                  + DurationText.format(limits.timeout().toMillis())
                  + " (--query.timeout): make its expression or templates cheaper, or raise the"
                  + " timeout");
    }

    /**
     * Evaluates an instant query.
     *
     * @param additions overlays samples that are not stored yet; what it charges to {@link #budget}
     *     is released with the query
     * @param holder is charged for the result
     */
    public QueryResult instant(
        String text,
        long timeMs,
        Duration lookback,
        UnaryOperator<SeriesSource> additions,
        RequestBudget holder)
        throws ApiError {
      QueryLimits within =
          limits
              .withAtMost(samplesMax())
              .withLookback(lookback)
              .withSubqueryStep(subqueryStep.get());
      Function<SeriesSource, QueryResult> evaluation =
          source -> {
            Expr expr = engine.parse(text, budget);
            reads.note(owner, PromQl.selectors(expr));
            return engine.instant(owner.adapt(expr, budget), timeMs, source, within, budget);
          };
      return read(
          series -> {
            Optional<QueryResult> pushed =
                pushDown.isOn(storage)
                    ? pushDown.attempt(text, series, additions, group, evaluation)
                    : Optional.empty();
            return pushed.orElseGet(
                () -> evaluation.apply(pushDown.withoutAggregations(text, series, additions)));
          },
          result -> result.stats().resultBytes(),
          holder);
    }

    /** The selectors of an expression; none if it is invalid. They stay charged to the holder. */
    public List<Expr.VectorSelector> selectors(String text, RequestBudget holder) throws ApiError {
      try {
        return Expr.selectors(engine.parse(text, holder));
      } catch (InvalidQuery e) { // its evaluation reports that
        return List.of();
      } catch (RuntimeException e) {
        throw error(e);
      }
    }

    /** Whether a label has a wanted value in the series of any of these selections. */
    public boolean hasLabelValue(
        String name, List<Selection> selections, Predicate<String> isWanted) throws ApiError {
      try (BudgetScope values = new BudgetScope(budget)) {
        return labelValues(name, selections, values).stream().anyMatch(isWanted);
      }
    }

    /** A label's values in the series of these selections. They stay charged to the holder. */
    public Collection<String> labelValues(
        String name, List<Selection> selections, BudgetScope holder) throws ApiError {
      try {
        return storage.labelValues(name, selections, holder);
      } catch (RuntimeException e) {
        throw error(e);
      }
    }

    /**
     * The series of these metrics that have a non-stale sample at exactly {@code timeMs}. They stay
     * charged to the group.
     *
     * @param untilMs the last time that {@code takes} needs
     * @param takes gets each series with a cursor on that sample, and may leave it out
     */
    public List<Labels> seriesAt(
        Collection<String> metrics,
        long timeMs,
        long untilMs,
        BiPredicate<Labels, SampleCursor> takes)
        throws ApiError {
      return seriesAt(metrics, List.of(), timeMs, untilMs, takes);
    }

    /** The same for the series that also satisfy these matchers. */
    public List<Labels> seriesAt(
        Collection<String> metrics,
        List<Matcher> matchers,
        long timeMs,
        long untilMs,
        BiPredicate<Labels, SampleCursor> takes)
        throws ApiError {
      List<Selection> selections = new ArrayList<>();
      for (String name : metrics) {
        List<Matcher> all = new ArrayList<>(matchers);
        all.add(new Matcher(Matcher.Type.EQUAL, Labels.METRIC_NAME, name));
        selections.add(new Selection(all, timeMs, untilMs));
      }
      return read(
          series -> presentAt(series.select(selections), timeMs, takes),
          found -> found.stream().mapToLong(View::bytes).sum(),
          budget);
    }

    private List<Labels> presentAt(
        List<List<SeriesView>> selected, long timeMs, BiPredicate<Labels, SampleCursor> takes) {
      List<Labels> found = new ArrayList<>();
      for (List<SeriesView> ofMetric : selected) {
        for (SeriesView each : ofMetric) {
          budget.checkDeadline();
          SampleCursor samples = each.samples();
          Labels labels = goesOnAt(samples, timeMs) ? each.labels() : null;
          if (labels != null && takes.test(labels, samples)) {
            budget.charge(bytes(labels));
            found.add(labels);
          }
        }
      }
      return found;
    }

    private static long bytes(Labels labels) {
      return FOUND_BYTES + labels.canonical().length;
    }

    /** Releases all that a read has charged, and then charges the holder for its result. */
    private <T> T read(
        Function<ShardedStorage.Querier, T> read,
        ToLongFunction<T> resultBytes,
        RequestBudget holder)
        throws ApiError {
      long beforeBytes = group.memory().usedBytes();
      try {
        T result;
        try (ShardedStorage.Querier series = storage.querier(budget)) {
          budget.checkDeadline();
          result = read.apply(series);
        } finally {
          group.release(group.memory().usedBytes() - beforeBytes);
        }
        holder.charge(resultBytes.applyAsLong(result));
        return result;
      } catch (RuntimeException e) {
        throw error(e);
      }
    }

    private static boolean goesOnAt(SampleCursor samples, long timeMs) {
      return samples.seek(timeMs)
          && samples.timestampMs() == timeMs
          && (samples.kind() == SampleKind.FLOAT
              ? samples.valueBits() != Samples.STALE
              : !samples.histogram().isStale());
    }
  }
}
