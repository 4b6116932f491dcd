package io.rafttsdb.node.rules;

import io.rafttsdb.node.activity.ActivityTracker;
import io.rafttsdb.node.activity.ActivityTracker.Activity;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.api.Permits;
import io.rafttsdb.node.query.RuleOwner;
import io.rafttsdb.node.query.RuleQueries;
import io.rafttsdb.node.query.RuleQueries.View;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.rules.state.RuleCounters;
import io.rafttsdb.node.rules.state.RuleStore;
import io.rafttsdb.node.rules.state.SlotStore;
import io.rafttsdb.node.rules.state.SlotStore.Slot;
import io.rafttsdb.node.rules.state.StoredGroup;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.storage.api.TenantSettings;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * What all work on rule groups needs.
 *
 * @param clock corrected to the majority's, in case the local one is wrong
 */
record RuleContext(
    RuleStore store,
    SlotStore state,
    RuleQueries queries,
    InstantSource clock,
    RuleCounters counters,
    ActivityTracker tracker) {

  @FunctionalInterface
  interface Work {
    boolean with(View storage) throws ApiError, StoreUnavailable, InterruptedException;
  }

  RuleOwner owner(String tenant) throws ApiError {
    TenantSettings settings = store.tenants();
    if (!tenant.isEmpty() && !settings.isOn()) {
      throw ApiError.unavailable("this node does not know the setting tenant_label yet");
    }
    return new RuleOwner(tenant, settings);
  }

  /** Runs work on a group, with memory reserved for its rules and so many bytes of alerts. */
  boolean run(StoredGroup group, LongSupplier alertBytes, Work work)
      throws ApiError, InterruptedException {
    return (group.key().isOfTenant() && isSlow(group))
        ? queries.amongSlow(group.tenant(), () -> evaluate(group, alertBytes, work))
        : evaluate(group, alertBytes, work);
  }

  /** A new group is judged by its tenant's other groups. */
  private boolean isSlow(StoredGroup group) {
    Slot last = state.slot(group.key());
    return (last == null ? state.slots(group.tenant()).values().stream() : Stream.of(last))
        .anyMatch(slot -> slot.status().nanos() > Permits.WAIT_MAX.toNanos());
  }

  private boolean evaluate(StoredGroup group, LongSupplier alertBytes, Work work)
      throws ApiError, InterruptedException {
    return queries.evaluate(
        owner(group.tenant()),
        Duration.ofMillis(group.plan(store.settings()).intervalMs()),
        // The ids and the statuses of the rules take about twice what the rules do.
        () -> alertBytes.getAsLong() + 2 * RuleGroup.memoryBytes(List.of(group.group())),
        storage -> {
          String description =
              "rule group "
                  + group.group().name()
                  + " of "
                  + group.namespace()
                  + (group.tenant().isEmpty() ? "" : " of tenant " + group.tenant());
          try (Activity _ = tracker.begin(description)) {
            return work.with(storage);
          } catch (StoreUnavailable e) {
            counters.commitsFailed.increment();
            throw new ApiError(
                ApiError.Type.UNAVAILABLE,
                "committing the group's results failed: " + e.getMessage());
          }
        });
  }
}
