package io.rafttsdb.node.rules;

import io.rafttsdb.node.admission.MemoryRefused;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.query.RuleQueries.View;
import io.rafttsdb.node.rules.state.Alert;
import io.rafttsdb.node.rules.state.GroupKey;
import io.rafttsdb.node.rules.state.GroupStatus;
import io.rafttsdb.node.rules.state.Recorded;
import io.rafttsdb.node.rules.state.SlotStore;
import io.rafttsdb.node.rules.state.SlotStore.Slot;
import io.rafttsdb.node.rules.state.StoredGroup;
import io.rafttsdb.node.rules.state.StoredNamespace;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.storage.model.Labels;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the series of deleted groups and removes their state. A renamed group is deleted too, so
 * this waits until the groups that may continue its series have had their turn. Thread-safe.
 */
final class DeletedGroups {
  private static final Logger log = LoggerFactory.getLogger(DeletedGroups.class);

  /** Time for a client that renames a group by deleting and then creating it. */
  private static final long RENAME_MS = 3_000;

  /** Time for a last slot to write its samples. A tenant is removed once its groups have ended. */
  private static final long WRITING_MS = 30_000;

  /** By then the series have ended without stale markers, unless the lookback was raised. */
  private static final long WAIT_MAX_MS = 5 * 60_000;

  private final RuleContext context;

  /** When this node first saw that a group is deleted. */
  private final Map<GroupKey, Long> sinceMs = new ConcurrentHashMap<>();

  DeletedGroups(RuleContext context) {
    this.context = context;
  }

  /** Notes which of everybody's slots belong to none of everybody's groups. */
  void find(List<StoredGroup> groups, Set<GroupKey> slots) {
    Set<GroupKey> deleted = new HashSet<>(slots);
    for (StoredGroup group : groups) {
      deleted.remove(group.key());
      if (StoredNamespace.isUnreadable(group.group())) { // its groups were not deleted
        deleted.removeIf(key ->
            key.tenant().equals(group.tenant()) && key.namespace().equals(group.namespace()));
      }
    }
    long nowMs = context.clock().millis();
    sinceMs.keySet().retainAll(deleted);
    deleted.forEach(key -> sinceMs.putIfAbsent(key, nowMs));
  }

  /** Whether all deleted groups are ended. */
  boolean isEmpty() {
    return sinceMs.isEmpty();
  }

  /** The last slots of the groups that were deleted long enough ago. */
  Map<GroupKey, Slot> due() {
    Map<GroupKey, Slot> due = new HashMap<>();
    long nowMs = context.clock().millis();
    sinceMs.forEach((key, ms) -> {
      Slot last = context.state().slot(key);
      if (last == null) {
        sinceMs.remove(key);
      } else if (nowMs - ms
          >= (key.isOfTenant() && last.status().carryover().isWriting() ? WRITING_MS : RENAME_MS)) {
        due.put(key, last);
      }
    });
    return due;
  }

  void end(GroupKey key, Slot last) throws ApiError, InterruptedException {
    SlotStore state = context.state();
    // Before the view is taken, which then has the samples of those groups.
    Set<String> awaited = awaitedNames(key, last.status());
    boolean _ =
        context
            .queries()
            .evaluate(
                context.owner(key.tenant()),
                Duration.ZERO,
                () -> state.alerts(key).parsedBytes(),
                storage -> {
                  List<Alert> alerts = state.alerts(key).parse();
                  if (last.status().records().stream().anyMatch(awaited::contains)
                      || alerts.stream()
                          .anyMatch(each -> awaited.contains(each.labels().get(Alert.NAME)))) {
                    throw new ApiError(
                        ApiError.Type.UNAVAILABLE,
                        "postponing the stale markers of a deleted rule group, since"
                            + " another group may continue its series");
                  }
                  try {
                    state.end(key, last, staleMarkers(storage, key, last.status(), alerts));
                    return true;
                  } catch (StoreUnavailable e) {
                    throw new ApiError(ApiError.Type.UNAVAILABLE, e.getMessage());
                  }
                });
  }

  /** The names of the rules that have not stored a slot since the deleted group's last one. */
  private Set<String> awaitedNames(GroupKey key, GroupStatus last) {
    Set<String> names = new HashSet<>();
    long nowMs = context.clock().millis();
    if (nowMs - sinceMs.getOrDefault(key, nowMs) < WAIT_MAX_MS) {
      for (StoredGroup other : context.store().overlapping(key.tenant())) {
        Slot slot = context.state().slot(other.key());
        if (slot == null
            || slot.status().sampleMs() <= last.sampleMs()
            || slot.status().carryover().isWriting()) {
          other.group().rules().forEach(rule -> names.add(rule.name()));
        }
      }
    }
    return names;
  }

  /** Leaves out markers that exceed a limit, which no retry would change. */
  private Recorded staleMarkers(View storage, GroupKey key, GroupStatus status, List<Alert> alerts)
      throws ApiError {
    long lastMs = status.sampleMs();
    long untilMs = Math.max(lastMs, context.clock().millis());
    Recorded ends = new Recorded(lastMs + 1, context.state().routes());
    Set<String> metrics = context.store().ownMetrics(key, status.records(), lastMs);
    for (StoredGroup other : context.store().overlapping(key.tenant())) {
      Slot slot = context.state().slot(other.key());
      if (slot != null && slot.status().sampleMs() == lastMs) { // extra slots begin together
        slot.status().records().forEach(metrics::remove);
      }
      if (slot != null) { // a successor whose rule fails ends these series when it works again
        slot.status()
            .carryover()
            .unmarked()
            .forEach((metric, ms) -> {
              if (ms == status.carryover().unmarked().getOrDefault(metric, lastMs).longValue()) {
                metrics.remove(metric);
              }
            });
      }
    }
    try {
      for (String metric : metrics) {
        long recordedMs = status.carryover().unmarked().getOrDefault(metric, lastMs);
        for (long timeMs : new TreeSet<>(List.of(recordedMs, lastMs))) {
          ends.end(
              storage.seriesAt(List.of(metric), timeMs, untilMs, (_, samples) -> !samples.next()),
              storage.budget());
        }
      }
      Set<Labels> ofAlerts = new HashSet<>();
      alerts.forEach(each -> ofAlerts.addAll(each.series()));
      if (!ofAlerts.isEmpty()) {
        List<String> names = List.of(Alert.SERIES, Alert.SINCE_SERIES);
        ends.end(
            storage.seriesAt(
                names,
                lastMs,
                untilMs,
                (series, samples) -> ofAlerts.contains(series) && !samples.next()),
            storage.budget());
      }
    } catch (ApiError | MemoryRefused e) {
      if (e instanceof ApiError error && error.type() == ApiError.Type.UNAVAILABLE) {
        throw error;
      }
      log.warn(
          "deleted rule group {}: writing stale markers failed, so its series end only"
              + " after the lookback period: {}",
          key,
          e.getMessage());
    }
    return ends;
  }
}
