package io.rafttsdb.node.rules;

import io.rafttsdb.node.activity.ActivityTracker;
import io.rafttsdb.node.activity.ActivityTracker.Activity;
import io.rafttsdb.node.cluster.ClusterStore.StoreUnavailable;
import io.rafttsdb.node.config.RuleSettings;
import io.rafttsdb.node.monitor.MemoryPool.MemoryRefused;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.query.ApiError;
import io.rafttsdb.node.query.RuleQueries;
import io.rafttsdb.node.query.RuleQueries.View;
import io.rafttsdb.node.rules.GroupStatus.RuleStatus;
import io.rafttsdb.node.rules.RuleStore.GroupKey;
import io.rafttsdb.node.rules.RuleStore.StoredGroup;
import io.rafttsdb.node.rules.SlotPlan.Next;
import io.rafttsdb.node.rules.SlotStore.Done;
import io.rafttsdb.node.rules.SlotStore.Evaluated;
import io.rafttsdb.node.rules.SlotStore.Slot;
import io.rafttsdb.promql.PromQl.SeriesSource;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.SeriesView;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Evaluates the slots of rule groups. A slot costs one read index and one log entry, which is
 * applied at most once, whichever node submits it. Thread-safe as long as a group is evaluated by
 * one thread at a time.
 */
final class GroupEvaluator implements MetricSource {
  private static final Logger log = LoggerFactory.getLogger(GroupEvaluator.class);

  /** How long a slot is retried while the storage is unavailable; then its rules fail. */
  private static final Duration STORAGE_WAIT = Duration.ofMinutes(1);

  /** How long a group that is catching up waits for samples that senders have buffered. */
  private static final Duration INPUTS_WAIT = Duration.ofMinutes(10);

  /** A slot that is this late is catching up after an outage; a failover takes less. */
  private static final Duration OUTAGE = Duration.ofMinutes(1);

  private final RuleStore store;
  private final SlotStore state;
  private final RuleQueries queries;
  private final InstantSource clock;
  private final Notifier notifier;
  private final ActivityTracker tracker;

  /** For each group, the next slot on this node and when it was first tried. */
  private final Map<GroupKey, Attempt> attempts = new ConcurrentHashMap<>();

  /** For each group, the last slot for which this node notified the Alertmanagers. */
  private final Map<GroupKey, Long> lastNotifiedMs = new ConcurrentHashMap<>();

  /**
   * {@code sinceNanos} is from System.nanoTime; when catching up, it is that of the first late
   * slot.
   */
  private record Attempt(long slotMs, long sinceNanos) {}

  private final LongAdder evaluations = new LongAdder();
  private final LongAdder failures = new LongAdder();
  private final LongAdder withoutSeries = new LongAdder();
  private final LongAdder slots = new LongAdder();
  private final LongAdder missed = new LongAdder();

  GroupEvaluator(
      RuleStore store,
      SlotStore state,
      RuleQueries queries,
      InstantSource clock,
      Notifier notifier,
      ActivityTracker tracker) {
    this.store = store;
    this.state = state;
    this.queries = queries;
    this.clock = clock;
    this.notifier = notifier;
    this.tracker = tracker;
  }

  /**
   * The schedule under which a group is evaluated.
   *
   * @param nowMs slots up to this time are due
   * @param self name of this member
   * @param next name of the member that is to evaluate the following slot
   */
  record Assignment(SlotPlan plan, long nowMs, String self, String next) {}

  /** Evaluates the next slot if it is due; returns whether this node has completed it. */
  boolean evaluateNext(StoredGroup group, Assignment assignment)
      throws ApiError, InterruptedException {
    return queries.evaluate(
        Duration.ofMillis(assignment.plan.intervalMs()),
        () -> stateBytes(group),
        storage -> {
          Slot before = state.slot(group.key()); // at least as new as the storage view
          Next due =
              assignment.plan.next(
                  before == null ? null : before.status().slotMs(), assignment.nowMs);
          if (due.slotMs() > assignment.nowMs) {
            return false;
          }
          String description = "rule group " + group.group().name() + " of " + group.namespace();
          try (Activity _ = tracker.begin(description)) {
            return evaluate(storage, group, before, due, assignment);
          } catch (StoreUnavailable e) {
            throw new ApiError(
                ApiError.Type.UNAVAILABLE, e.getMessage()); // the slot is tried again
          }
        });
  }

  /** For the previous alerts, and for the ids and the statuses of the rules. */
  private long stateBytes(StoredGroup group) {
    return state.alerts(group.key()).parsedBytes()
        + 2 * RuleGroup.memoryBytes(List.of(group.group()));
  }

  private boolean evaluate(
      View storage, StoredGroup group, @Nullable Slot before, Next due, Assignment assignment)
      throws ApiError, StoreUnavailable, InterruptedException {
    GroupStatus earlier = before == null ? null : before.status();
    RuleSettings settings = store.settings();
    // Read after the slot: if the alerts are newer, so is the stored slot, and the commit is
    // rejected.
    List<Alert> alertsBefore = state.alerts(group.key()).parse();
    state.deliverLast(group.key());
    long sampleMs = assignment.plan.sampleMs(due.slotMs());
    boolean isLate =
        assignment.nowMs - due.slotMs() >= OUTAGE.toMillis() + assignment.plan.intervalMs();
    long beginNanos = System.nanoTime();
    Attempt attempt =
        attempts.compute(
            group.key(),
            (_, known) ->
                known != null && known.slotMs == due.slotMs()
                    ? known
                    : new Attempt(due.slotMs(), beginNanos));
    long waitedNanos = beginNanos - attempt.sinceNanos;
    List<String> records = group.group().records();
    LateInputs inputs = new LateInputs(Set.copyOf(records), assignment.nowMs);
    GroupEvaluation evaluation =
        new GroupEvaluation(
            storage,
            clock,
            settings,
            group.group(),
            new GroupEvaluation.Slot(
                due.slotMs(),
                sampleMs,
                state.shards(),
                isLate ? inputs::over : source -> source,
                waitedNanos < STORAGE_WAIT.toNanos()));
    List<RuleStatus> rules =
        evaluation.evaluate(
            earlier,
            alertsBefore,
            earlier == null ? Set.of() : ownMetrics(group.key(), earlier, settings));
    if (inputs.areMissing() && waitedNanos < INPUTS_WAIT.toNanos()) {
      throw new ApiError(ApiError.Type.UNAVAILABLE, "what its rules read has not come yet");
    }
    GroupStatus status =
        new GroupStatus(
            due.slotMs(),
            sampleMs,
            assignment.next,
            assignment.nowMs,
            System.nanoTime() - beginNanos,
            due.missed() + (earlier == null ? 0 : earlier.missed()),
            records,
            rules);
    // If another node evaluated the previous slot, it may have failed before sending. Slots that
    // catch up send nothing: only the final state matters.
    boolean forceResend =
        earlier != null && !Objects.equals(lastNotifiedMs.get(group.key()), earlier.slotMs());
    Predicate<Alert> isSent = each -> !isLate && each.isToBeSent(due.slotMs(), forceResend);
    // The send time is committed before sending, so that the next evaluator knows it.
    List<Alert> alerts =
        evaluation.alerts().stream()
            .map(each -> isSent.test(each) ? each.sent(due.slotMs()) : each)
            .toList();
    Evaluated result =
        new Evaluated(status, StoredAlerts.of(alerts), evaluation.recorded(), assignment.self);
    Done committed = state.commit(group, before, result);
    if (committed == null) {
      return false;
    }
    if (committed.refusedSamples() > 0) { // limits apply to rules as they do to other writes
      log.warn("{}: {} results were refused", group.key(), committed.refusedSamples());
    }
    List<Alert> toSend = evaluation.alerts().stream().filter(isSent).toList();
    notifier.send(group.group(), toSend, settings, assignment.plan.intervalMs());
    lastNotifiedMs.put(group.key(), due.slotMs());
    if (isLate) {
      long nextMs = assignment.plan.next(due.slotMs(), assignment.nowMs).slotMs();
      attempts.put(group.key(), new Attempt(nextMs, attempt.sinceNanos));
    } else {
      attempts.remove(group.key());
    }
    slots.increment();
    missed.add(due.missed());
    evaluations.add(rules.size());
    failures.add(committed.status().rules().stream().filter(rule -> !rule.isOk()).count());
    withoutSeries.add(rules.stream().filter(RuleStatus::findsNothing).count());
    return true;
  }

  /**
   * The metrics that a group recorded and no other group records at the same timestamp. The storage
   * does not know which group owns a series, and a stale marker on another group's series would
   * displace its next sample.
   */
  private Set<String> ownMetrics(GroupKey key, GroupStatus status, RuleSettings settings) {
    Set<String> own = new HashSet<>(status.records());
    if (own.isEmpty()) {
      return own;
    }
    for (StoredGroup other : store.applied()) {
      if (!other.key().equals(key) && other.plan(settings).recordsAt(status.sampleMs())) {
        other.group().records().forEach(own::remove);
      }
    }
    return own;
  }

  /** Removes the state of a deleted group, and writes stale markers for its series. */
  void end(GroupKey key, Slot last) throws ApiError, InterruptedException {
    boolean _ =
        queries.evaluate(
            Duration.ZERO,
            () -> state.alerts(key).parsedBytes(),
            storage -> {
              try {
                state.end(key, last, staleMarkers(storage, key, last.status()));
                return true;
              } catch (StoreUnavailable e) {
                throw new ApiError(ApiError.Type.UNAVAILABLE, e.getMessage());
              }
            });
  }

  /** Leaves out markers that exceed a limit, which no retry would change. */
  private Recorded staleMarkers(View storage, GroupKey key, GroupStatus status) throws ApiError {
    Recorded ends = new Recorded(status.sampleMs() + 1, state.shards());
    List<Labels> ofAlerts =
        state.alerts(key).parse().stream().flatMap(each -> each.series().stream()).toList();
    Set<String> metrics = ownMetrics(key, status, store.settings());
    try {
      ends.end(ofAlerts, EntrySize.KEYS_BYTES, storage.budget());
      ends.end(
          storage.seriesAt(metrics, status.sampleMs()), EntrySize.KEYS_BYTES, storage.budget());
    } catch (ApiError | MemoryRefused e) {
      if (e instanceof ApiError error && error.type() == ApiError.Type.UNAVAILABLE) {
        throw error;
      }
      log.warn("{}: stale markers were left out: {}", key, e.getMessage());
    }
    return ends;
  }

  /** Drops the state of all other groups. */
  void retain(Set<GroupKey> groups) {
    state.retain(groups);
    attempts.keySet().retainAll(groups);
    lastNotifiedMs.keySet().retainAll(groups);
  }

  @Override
  public void collect(MetricSink sink) {
    sink.counter(
        "prometheus_rule_evaluations_total", "Rules that this node evaluated.", evaluations.sum());
    sink.counter("prometheus_rule_evaluation_failures_total", "Those that failed.", failures.sum());
    sink.counter(
        "raft_tsdb_rule_evaluations_without_series_total",
        "Those whose selectors found nothing.",
        withoutSeries.sum());
    sink.counter(
        "prometheus_rule_group_iterations_total",
        "Slots of groups that this node evaluated.",
        slots.sum());
    sink.counter(
        "prometheus_rule_group_iterations_missed_total",
        "Slots that nobody evaluated, as they were too old.",
        missed.sum());
    notifier.collect(sink);
  }

  /**
   * Detects whether the inputs of a late slot have arrived: after an outage, senders first deliver
   * their backlog, in order. Not thread-safe.
   */
  static final class LateInputs {

    private final Set<String> own;
    private final long nowMs;
    private boolean areMissing;

    /** {@code own}: metrics that the group records itself. */
    LateInputs(Set<String> own, long nowMs) {
      this.own = own;
      this.nowMs = nowMs;
    }

    /** Whether a selector matched samples in its range, but none after it. */
    boolean areMissing() {
      return areMissing;
    }

    /** Wraps the storage, so that each selection also looks for later samples. */
    SeriesSource over(SeriesSource storage) {
      return selections -> {
        List<Selection> all = new ArrayList<>(selections);
        for (Selection each : selections) {
          long laterMs = each.maxMs() + 1;
          all.add(new Selection(each.matchers(), laterMs, Math.max(laterMs, nowMs)));
        }
        List<List<SeriesView>> series = storage.select(all);
        int count = selections.size();
        for (int i = 0; i < count; i++) {
          areMissing |=
              !series.get(i).isEmpty()
                  && series.get(count + i).isEmpty()
                  && selections.get(i).matchers().stream().noneMatch(this::isOwn);
        }
        return series.subList(0, count);
      };
    }

    private boolean isOwn(Matcher matcher) {
      return matcher.name().equals(Labels.METRIC_NAME) && own.stream().anyMatch(matcher::matches);
    }
  }
}
