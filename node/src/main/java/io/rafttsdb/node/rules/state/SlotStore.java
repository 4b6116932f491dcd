package io.rafttsdb.node.rules.state;

import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.api.ReadyShards;
import io.rafttsdb.node.shard.ClusterStore;
import io.rafttsdb.node.shard.ClusterStore.Committed;
import io.rafttsdb.node.shard.SeriesRoutes;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.storage.api.Transaction;
import io.rafttsdb.storage.api.Transaction.Change;
import io.rafttsdb.storage.api.Transaction.Condition;
import io.rafttsdb.storage.model.SampleBatch;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The progress, alerts and samples of rule groups, in the replicated key-value store. State that
 * the store refuses is kept in this node's memory instead, and read as if it were stored. The node
 * then goes on like a single Prometheus: its alerts fire and are sent, and its API shows the error.
 * Thread-safe as long as a group is written by one thread at a time.
 */
public final class SlotStore {
  private static final Logger log = LoggerFactory.getLogger(SlotStore.class);

  /** Limit on the characters of all refused alerts in memory; beyond it the stored ones count. */
  private static final long REFUSED_LENGTH_MAX = 2L * StoredAlerts.COMPRESSED_LENGTH_MAX;

  /**
   * The last evaluated slot of a group.
   *
   * @param revision that of the stored slot, which the next commit must find
   */
  public record Slot(GroupStatus status, long revision) {}

  /** A slot whose alerts, and perhaps its status too, the store has refused. */
  private record Refused(GroupStatus status, @Nullable StoredAlerts alerts) {
    long length() {
      return alerts == null ? 0 : alerts.length();
    }
  }

  private final ClusterStore store;
  private final Parsed<Slot> parsed = new Parsed<>(SlotStore::parse);
  private final ConcurrentMap<GroupKey, Refused> refused = new ConcurrentHashMap<>();

  private final SampleOutbox outbox;
  private final TenantRoom room;

  public SlotStore(ClusterStore store, SampleOutbox outbox, TenantRoom room) {
    this.room = room;
    this.store = store;
    this.outbox = outbox;
  }

  private static Slot parse(KeyValue value) {
    try {
      GroupStatus status = JsonRecords.read(value.value(), GroupStatus.class);
      return new Slot(status, value.revision());
    } catch (IOException e) {
      throw new UncheckedIOException("decoding the stored rule state failed: " + value.key(), e);
    }
  }

  public SeriesRoutes routes() throws ApiError {
    return ReadyShards.of(store.table()).routes();
  }

  public SampleOutbox outbox() {
    return outbox;
  }

  /** The last slot of each group of a tenant, as this node knows it. */
  public Map<GroupKey, Slot> slots(String tenant) {
    return slots(List.of(KeyKind.SLOTS.prefix(tenant)), key -> key.tenant().equals(tenant));
  }

  public Map<GroupKey, Slot> slotsOfAll() {
    return slots(List.of(KeyKind.SLOTS.prefix(""), KeyKind.SLOTS.prefixOfAllTenants()), _ -> true);
  }

  private Map<GroupKey, Slot> slots(List<String> prefixes, Predicate<GroupKey> takes) {
    Map<GroupKey, Slot> all = new HashMap<>();
    for (String prefix : prefixes) {
      store.applied(prefix).forEach(each -> all.put(GroupKey.ofSlot(each.key()), parsed.of(each)));
    }
    refused.forEach((key, own) -> {
      if (takes.test(key)) {
        all.put(key, later(all.get(key), own));
      }
    });
    return all;
  }

  /** Null if the group was never evaluated. */
  public @Nullable Slot slot(GroupKey key) {
    Slot stored = storedSlot(key);
    Refused own = refused.get(key);
    return own == null ? stored : later(stored, own);
  }

  private static Slot later(@Nullable Slot stored, Refused own) {
    if (stored == null) {
      return new Slot(own.status, KeyValue.ABSENT);
    }
    return own.status.slotMs() > stored.status.slotMs()
        ? new Slot(own.status, stored.revision)
        : stored;
  }

  private @Nullable Slot storedSlot(GroupKey key) {
    return applied(key.slotKey()).map(parsed::of).orElse(null);
  }

  /** The alerts of a group, as this node knows them. */
  public StoredAlerts alerts(GroupKey key) {
    Refused own = refused.get(key);
    if (own != null && own.alerts != null) {
      Slot stored = storedSlot(key);
      if (stored == null || stored.status.slotMs() <= own.status.slotMs()) {
        return own.alerts;
      }
    }
    return storedAlerts(key);
  }

  private StoredAlerts storedAlerts(GroupKey key) {
    return StoredAlerts.read(key.alertsKey(), store.applied(key.alertsKey()));
  }

  /** The alerts as the group can store them; a tenant's have only its share of the store. */
  public StoredAlerts toStore(GroupKey key, List<Alert> alerts) throws StoredAlerts.TooLarge {
    return key.isOfTenant() && !alerts.isEmpty()
        ? StoredAlerts.within(alerts, room.alertsLengthMax(key.tenant(), storedAlerts(key)))
        : StoredAlerts.of(alerts);
  }

  private Optional<KeyValue> applied(String key) {
    return RuleStore.withKey(key, store.applied(key));
  }

  /**
   * The result of a slot.
   *
   * @param waiting the samples of earlier slots that could not be delivered yet
   * @param evaluator the name of this member
   */
  public record Evaluated(
      GroupStatus status,
      StoredAlerts alerts,
      Recorded samples,
      String waiting,
      String evaluator) {}

  /** Where the samples of a committed slot are. */
  public enum Samples {
    /** In the slot's entry; those of other shards are still to be delivered. */
    COMMITTED,
    /** Nowhere yet: they take entries of their own. */
    TO_BE_WRITTEN,
    /** Left out, since the store has refused the slot. */
    DROPPED
  }

  /**
   * A slot that is committed.
   *
   * @param status with an error for each rule if the store has refused some of the result
   * @param refusals those of the samples in the slot's entry
   * @param others the samples that the entry has only as text
   */
  public record Done(
      GroupStatus status, Samples samples, RefusedResults refusals, ShardedSamples others) {}

  /**
   * Commits the result of a slot: atomically if it fits into one entry, otherwise first its alerts.
   * If the store refuses those, commits only the error; what is still refused stays in memory. The
   * caller sends the alerts, and then calls {@link #finishSamples}.
   *
   * @param before the previous slot; null if there was none
   * @return null if another node committed the slot first, or the rules have changed meanwhile
   */
  public @Nullable Done commit(StoredGroup group, @Nullable Slot before, Evaluated evaluated)
      throws StoreUnavailable, InterruptedException {
    GroupKey key = group.key();
    long revision = before == null ? KeyValue.ABSENT : before.revision;
    Commit commit =
        new Commit(key, List.of(group.unchanged(), new Condition(key.slotKey(), revision)));
    if (!evaluated.samples.fitsBeside(EntrySize.KEYS_BYTES + evaluated.alerts.length())) {
      return commitWithoutSamples(commit, evaluated);
    }
    ShardedSamples sharded = evaluated.samples.byShard();
    if (evaluated.waiting.isEmpty()) { // otherwise those of shard 0 might overtake earlier ones
      try {
        return commitWithSamples(commit, evaluated, sharded.batches().get(0), sharded.others());
      } catch (StoreUnavailable e) {
        if (!e.isSealed()) {
          throw e;
        }
      }
    }
    return commitWithSamples(commit, evaluated, null, sharded);
  }

  private @Nullable Done commitWithSamples(
      Commit commit, Evaluated evaluated, @Nullable SampleBatch ofFirstShard, ShardedSamples others)
      throws StoreUnavailable, InterruptedException {
    String text = others.textAfter(evaluated.waiting);
    if ((commit.key.isOfTenant() || !evaluated.waiting.isEmpty())
        && !outbox.hasRoom(commit.key, text)) {
      return commitWithoutSamples(commit, evaluated);
    }
    Committed committed;
    try {
      committed = commit.of(evaluated.status, evaluated.alerts, text, ofFirstShard);
    } catch (IllegalArgumentException e) {
      return commitWithoutSamples(commit, evaluated);
    }
    if (!committed.isTaken()) {
      return null;
    }
    refused.remove(commit.key);
    return new Done(
        evaluated.status, Samples.COMMITTED, RefusedResults.NONE.plus(committed), others);
  }

  /** This member continues, so that no other writes the next slot's samples before these. */
  private @Nullable Done commitWithoutSamples(Commit commit, Evaluated evaluated)
      throws StoreUnavailable, InterruptedException {
    GroupStatus status =
        evaluated
            .status
            .with(evaluated.status.carryover().writing(true))
            .continuedBy(evaluated.evaluator);
    try {
      if (!commit.withoutSamples(status, evaluated.alerts, evaluated.waiting).isTaken()) {
        return null;
      }
    } catch (IllegalArgumentException e) {
      return commitOnlyError(commit, evaluated, e.getMessage());
    }
    refused.remove(commit.key);
    return new Done(status, Samples.TO_BE_WRITTEN, RefusedResults.NONE, ShardedSamples.NONE);
  }

  /**
   * What became of the samples of a slot.
   *
   * @param isDelivered whether all have reached their shards
   * @param toStore the samples that wait, if the slot's entry lacks some of them; otherwise empty
   * @param leavesGap whether some could neither be written nor wait
   */
  public record Finished(
      RefusedResults refusals, boolean isDelivered, String toStore, boolean leavesGap) {}

  /** Writes what the slot's entry did not. The samples must not be {@link Samples#DROPPED}. */
  public Finished finishSamples(GroupKey key, Done done, Evaluated evaluated)
      throws StoreUnavailable, InterruptedException {
    SampleOutbox.Delivery delivery = outbox.new Delivery();
    delivery.add(evaluated.waiting);
    if (done.samples == Samples.COMMITTED) {
      delivery.add(done.others);
      String stored = done.others.textAfter(evaluated.waiting);
      String waiting = delivery.isOverfull() ? stored : delivery.waiting();
      outbox.note(key, stored, waiting);
      return new Finished(done.refusals.plus(delivery.refusals()), waiting.isEmpty(), "", false);
    }
    for (ShardedSamples batch : evaluated.samples.batches()) {
      delivery.add(batch);
    }
    String waiting = delivery.waiting();
    if (!waiting.isEmpty() && !outbox.hasRoom(key, waiting)) {
      return new Finished(delivery.refusals(), false, "", true);
    }
    outbox.note(key, waiting, waiting);
    return new Finished(delivery.refusals(), waiting.isEmpty(), waiting, false);
  }

  /** Writes samples in entries of their own, one at a time, so that other writes go on. */
  public RefusedResults write(Recorded samples) throws StoreUnavailable, InterruptedException {
    SampleOutbox.Delivery delivery = outbox.new Delivery();
    for (ShardedSamples batch : samples.batches()) {
      delivery.add(batch);
      delivery.requireComplete();
    }
    return delivery.refusals();
  }

  /**
   * Replaces the status of a slot, and the stored samples unless {@code waiting} is empty. Does
   * nothing if a later slot has been committed.
   */
  public void amend(GroupKey key, GroupStatus status, String waiting)
      throws StoreUnavailable, InterruptedException {
    Slot stored =
        RuleStore.withKey(key.slotKey(), store.read(key.slotKey())).map(parsed::of).orElse(null);
    if (stored == null || stored.status.slotMs() != status.slotMs()) {
      return;
    }
    try {
      var _ =
          store.commit(
              new Transaction(
                  List.of(new Condition(key.slotKey(), stored.revision)),
                  waiting.isEmpty()
                      ? List.of(change(key, status))
                      : List.of(change(key, status), change(key.samplesKey(), waiting)),
                  null));
    } catch (IllegalArgumentException e) {
      log.warn("rule group {}: storing its evaluation status failed: {}", key, e.getMessage());
    }
  }

  private Change change(GroupKey key, GroupStatus status) {
    GroupStatus own = key.isOfTenant() ? status.ofTenant() : status;
    return new Change(key.slotKey(), JsonRecords.toLine(own));
  }

  /** The last slot of a gap that has been filled or given up; 0 if there is none. */
  public long filledMs(GroupKey key) {
    return applied(key.fillKey()).map(each -> Long.parseLong(each.value())).orElse(0L);
  }

  /** Has no effect if the group has changed meanwhile; the slot is then filled again. */
  public void filled(StoredGroup group, long slotMs) throws StoreUnavailable, InterruptedException {
    Change progress = new Change(group.key().fillKey(), Long.toString(slotMs));
    var _ = store.commit(new Transaction(List.of(group.unchanged()), List.of(progress), null));
  }

  /** Returns once the cluster has shown that it can commit, and this node has its state. */
  public void confirm() throws StoreUnavailable, InterruptedException {
    store.probe();
    var _ = store.read(KeyKind.SLOTS.prefix(""));
  }

  private @Nullable Done commitOnlyError(
      Commit commit, Evaluated evaluated, @Nullable String refusal)
      throws StoreUnavailable, InterruptedException {
    String error = error("the group's samples and alerts were not stored", refusal);
    GroupStatus status = evaluated.status.failed(error);
    try {
      if (!commit.withoutSamples(status, storedAlerts(commit.key), evaluated.waiting).isTaken()) {
        return null;
      }
    } catch (IllegalArgumentException e) {
      // No other member learns of this slot, so this one has to continue.
      status = status.continuedBy(evaluated.evaluator);
    }
    log.warn("{}: {}", commit.key, error);
    keep(commit.key, status, evaluated.alerts);
    return new Done(status, Samples.DROPPED, RefusedResults.NONE, ShardedSamples.NONE);
  }

  private static String error(String what, @Nullable String refusal) {
    return what
        + ": "
        + refusal
        + ". Split the group, aggregate its results, shorten its name or delete other rules,"
        + " depending on the limit";
  }

  private synchronized void keep(GroupKey key, GroupStatus status, StoredAlerts alerts) {
    Refused earlier = refused.get(key);
    long others = // tenants must not use up the operator's
        refused.entrySet().stream()
                .filter(each -> each.getKey().isOfTenant() == key.isOfTenant())
                .mapToLong(each -> each.getValue().length())
                .sum()
            - (earlier == null ? 0 : earlier.length());
    boolean fits = others + alerts.length() <= REFUSED_LENGTH_MAX;
    refused.put(key, new Refused(status, fits ? alerts : null));
  }

  /** The attempts to commit one slot; each throws IllegalArgumentException if it is refused. */
  private final class Commit {
    private final GroupKey key;
    private final List<Condition> conditions;

    Commit(GroupKey key, List<Condition> conditions) {
      this.key = key;
      this.conditions = conditions;
    }

    /** Samples that wait are left where they are, so that they take no room from the alerts. */
    Committed withoutSamples(GroupStatus status, StoredAlerts alerts, String waiting)
        throws StoreUnavailable, InterruptedException {
      return of(status, alerts, waiting.isEmpty() ? "" : null, null);
    }

    Committed of(
        GroupStatus status,
        StoredAlerts alerts,
        @Nullable String others,
        @Nullable SampleBatch ofFirstShard)
        throws StoreUnavailable, InterruptedException {
      List<Change> changes = new ArrayList<>();
      changes.add(change(key, status));
      if (others != null) {
        changes.add(change(key.samplesKey(), others));
      }
      if (!alerts.equals(storedAlerts(key))) {
        changes.addAll(alerts.changes(key.alertsKey()));
      }
      return store.commit(new Transaction(conditions, changes, ofFirstShard));
    }
  }

  private static Change change(String key, String valueOrEmpty) {
    return new Change(key, valueOrEmpty.isEmpty() ? null : valueOrEmpty);
  }

  /** Writes the stale markers of a deleted group and removes its evaluation state. */
  public void end(GroupKey key, Slot last, Recorded ends)
      throws StoreUnavailable, InterruptedException {
    if (!outbox.deliverStored(key).isEmpty()) {
      throw new StoreUnavailable("the last results of the group are not delivered yet");
    }
    var _ = write(ends);
    List<Change> changes = new ArrayList<>(StoredAlerts.NONE.changes(key.alertsKey()));
    for (String each : List.of(key.slotKey(), key.samplesKey(), key.fillKey())) {
      changes.add(new Change(each, null));
    }
    var _ =
        store.commit(
            new Transaction(List.of(new Condition(key.slotKey(), last.revision)), changes, null));
  }

  /** Drops what this node holds in memory for all other groups. */
  public void retain(Set<GroupKey> groups) {
    refused.keySet().retainAll(groups);
    outbox.retain(groups);
  }
}
