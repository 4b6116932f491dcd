package io.rafttsdb.node.rules;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.cluster.ClusterStore;
import io.rafttsdb.node.cluster.ClusterStore.Committed;
import io.rafttsdb.node.cluster.ClusterStore.StoreUnavailable;
import io.rafttsdb.node.cluster.SettingsEndpoint;
import io.rafttsdb.node.config.RuleSettings;
import io.rafttsdb.node.text.JsonObject;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Transaction;
import io.rafttsdb.storage.model.Transaction.Condition;
import io.rafttsdb.storage.model.Transaction.KeyValue;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's rule groups and their evaluation state, kept in the replicated key-value store. A
 * namespace (a rule file, in Prometheus) is one value: its groups in order, as YAML. Thread-safe.
 */
final class RuleStore {

  static final String RULES = "rules/";
  static final String SLOTS = "rule-slots/";
  private static final String SAMPLES = "rule-samples/";
  private static final String ALERTS = "rule-alerts/";

  /** This key exists once rule files have seeded the cluster. */
  private static final String FILLED = "rule-files";

  /** Attempts at a contended change; more than the concurrent writers that occur in practice. */
  private static final int TRIES_MAX = 20;

  private record Parsed(long revision, List<RuleGroup> groups) {}

  private record KnownAlerts(long revision, List<Alert> alerts) {}

  private record KnownSettings(List<KeyValue> values, RuleSettings read) {}

  private final ClusterStore store;
  private final ConcurrentMap<String, Parsed> parsed = new ConcurrentHashMap<>(); // by key
  private final ConcurrentMap<String, Slot> evaluated = new ConcurrentHashMap<>(); // by key
  private final ConcurrentMap<String, KnownAlerts> alerts = new ConcurrentHashMap<>(); // by key

  private volatile KnownSettings settings = new KnownSettings(List.of(), RuleSettings.DEFAULT);

  /** The samples that this node last delivered to other shards, by the group's samples key. */
  private final ConcurrentMap<String, String> delivered = new ConcurrentHashMap<>();

  RuleStore(ClusterStore store) {
    this.store = store;
  }

  record GroupKey(String namespace, String name) {
    String slotKey() {
      return SLOTS + encoded(namespace) + "/" + encoded(name);
    }

    String alertsKey() {
      return ALERTS + encoded(namespace) + "/" + encoded(name);
    }

    String samplesKey() {
      return SAMPLES + encoded(namespace) + "/" + encoded(name);
    }

    static GroupKey ofSlot(String key) {
      String[] parts = key.substring(SLOTS.length()).split("/", -1);
      return new GroupKey(decoded(parts[0]), decoded(parts[1]));
    }
  }

  /**
   * A group in the store.
   *
   * @param revision the revision of its namespace's value
   */
  public record StoredGroup(String namespace, RuleGroup group, long revision) {
    GroupKey key() {
      return new GroupKey(namespace, group.name());
    }

    SlotPlan plan(RuleSettings settings) {
      return SlotPlan.of(key(), group, settings);
    }

    static SortedMap<String, List<RuleGroup>> byNamespace(List<StoredGroup> groups) {
      SortedMap<String, List<RuleGroup>> namespaces = new TreeMap<>();
      for (StoredGroup each : groups) {
        namespaces.computeIfAbsent(each.namespace, _ -> new ArrayList<>()).add(each.group);
      }
      return namespaces;
    }
  }

  /** A change to the rules; {@code Put} replaces a group of the same name. */
  public sealed interface Change {
    String namespace();

    record Put(String namespace, RuleGroup group) implements Change {}

    record Delete(String namespace, String group) implements Change {}

    record DeleteNamespace(String namespace) implements Change {}
  }

  private static String encoded(String name) {
    return URLEncoder.encode(name, UTF_8);
  }

  private static String decoded(String name) {
    return URLDecoder.decode(name, UTF_8);
  }

  /** A linearizable read of all groups, by namespace, then in file order. */
  public List<StoredGroup> read() throws StoreUnavailable, InterruptedException {
    return groups(store.read(RULES));
  }

  /** The groups as applied on this node; possibly stale. */
  List<StoredGroup> applied() {
    return groups(store.applied(RULES));
  }

  private List<StoredGroup> groups(List<KeyValue> values) {
    List<StoredGroup> groups = new ArrayList<>();
    for (KeyValue each : values) {
      String namespace = decoded(each.key().substring(RULES.length()));
      for (RuleGroup group : parsed(each)) {
        groups.add(new StoredGroup(namespace, group, each.revision()));
      }
    }
    return groups;
  }

  /** Cached: values are read several times a second and rarely change. */
  private List<RuleGroup> parsed(KeyValue value) {
    return parsed.compute(
            value.key(),
            (_, known) ->
                known != null && known.revision == value.revision()
                    ? known
                    : new Parsed(value.revision(), RuleFile.parse(value.value())))
        .groups;
  }

  /**
   * The status of each group as applied on this node; groups that were never evaluated are left
   * out.
   */
  public Map<StoredGroup, GroupStatus> statuses(List<StoredGroup> groups) {
    Map<GroupKey, Slot> slots = slots();
    Map<StoredGroup, GroupStatus> statuses = new LinkedHashMap<>();
    for (StoredGroup each : groups) {
      Slot slot = slots.get(each.key());
      if (slot != null) {
        statuses.put(each, slot.status());
      }
    }
    return statuses;
  }

  /**
   * The last evaluated slot of a group.
   *
   * @param revision the revision of its value
   */
  record Slot(GroupStatus status, long revision) {}

  /**
   * The settings as applied on this node. Cached: every slot reads them, and they rarely change.
   */
  RuleSettings settings() {
    List<KeyValue> values = store.applied(SettingsEndpoint.RULES);
    KnownSettings known = settings;
    if (!known.values.equals(values)) {
      known = new KnownSettings(values, SettingsEndpoint.ruleSettings(values));
      settings = known;
    }
    return known.read;
  }

  Map<GroupKey, Slot> slots() {
    Map<GroupKey, Slot> slots = new HashMap<>();
    for (KeyValue each : store.applied(SLOTS)) {
      Slot slot =
          evaluated.compute(
              each.key(),
              (_, known) ->
                  known != null && known.revision == each.revision() ? known : slot(each));
      slots.put(GroupKey.ofSlot(each.key()), slot);
    }
    return slots;
  }

  private static Slot slot(KeyValue value) {
    try {
      return new Slot(
          JsonObject.parse(value.value().getBytes(UTF_8), GroupStatus::of), value.revision());
    } catch (IOException e) {
      throw new UncheckedIOException("the state of rules can't be read: " + value.key(), e);
    }
  }

  /** Alerts of a group, as this node has applied them. */
  List<Alert> alerts(GroupKey key) {
    String name = key.alertsKey();
    for (KeyValue each : store.applied(name)) {
      if (each.key().equals(name)) {
        return alerts.compute(
                name,
                (_, known) ->
                    known != null && known.revision == each.revision() ? known : alerts(each))
            .alerts;
      }
    }
    return List.of();
  }

  private static KnownAlerts alerts(KeyValue value) {
    try {
      return new KnownAlerts(
          value.revision(),
          JsonObject.parse(value.value().getBytes(UTF_8), json -> json.list("alerts", Alert::of)));
    } catch (IOException e) {
      throw new UncheckedIOException("alerts can't be read: " + value.key(), e);
    }
  }

  private static @Nullable String text(List<Alert> ofGroup) {
    return ofGroup.isEmpty()
        ? null
        : new JsonObject().with("alerts", ofGroup.stream().map(Alert::json).toList()).toLine();
  }

  /** The result of a slot; {@code alertsBefore} are the alerts that it started from. */
  record Evaluated(
      GroupStatus status, List<Alert> alertsBefore, List<Alert> alerts, SampleBatch samples) {}

  /**
   * Commits the result of a slot atomically, unless another node committed it first or the rules
   * have changed meanwhile.
   *
   * @param before the previous slot; null if there was none
   */
  Committed commit(StoredGroup group, @Nullable Slot before, Evaluated evaluated)
      throws StoreUnavailable, InterruptedException {
    GroupKey key = group.key();
    ShardedSamples sharded = ShardedSamples.of(evaluated.samples, store.shards());
    String others = sharded.others();
    List<Transaction.Change> changes = new ArrayList<>();
    changes.add(new Transaction.Change(key.slotKey(), evaluated.status.json().toLine()));
    changes.add(new Transaction.Change(key.samplesKey(), others.isEmpty() ? null : others));
    if (!evaluated.alerts.equals(evaluated.alertsBefore)) {
      changes.add(new Transaction.Change(key.alertsKey(), text(evaluated.alerts)));
    }
    Committed committed =
        store.commit(
            new Transaction(
                List.of(
                    new Condition(RULES + encoded(group.namespace), group.revision),
                    new Condition(
                        key.slotKey(), before == null ? KeyValue.ABSENT : before.revision)),
                changes,
                sharded.parts().get(0)));
    if (committed.isTaken()) {
      deliver(key, others, sharded);
    }
    return committed;
  }

  /** Writes the stale markers of a deleted group and removes its evaluation state. */
  void end(GroupKey key, Slot last, SampleBatch ends)
      throws StoreUnavailable, InterruptedException {
    deliverLast(key);
    delivered.remove(key.samplesKey());
    ShardedSamples sharded = ShardedSamples.of(ends, store.shards());
    deliver(sharded);
    var _ =
        store.commit(
            new Transaction(
                List.of(new Condition(key.slotKey(), last.revision)),
                List.of(
                    new Transaction.Change(key.slotKey(), null),
                    new Transaction.Change(key.alertsKey(), null),
                    new Transaction.Change(key.samplesKey(), null)),
                sharded.parts().get(0)));
  }

  /**
   * Delivers the last slot's samples to their shards, in case the node that committed it could not.
   */
  void deliverLast(GroupKey key) throws StoreUnavailable, InterruptedException {
    for (KeyValue each : store.applied(key.samplesKey())) {
      if (each.key().equals(key.samplesKey())
          && !each.value().equals(delivered.get(key.samplesKey()))) {
        deliver(key, each.value(), ShardedSamples.parse(each.value()));
      }
    }
  }

  private void deliver(GroupKey key, String others, ShardedSamples samples)
      throws StoreUnavailable, InterruptedException {
    deliver(samples);
    if (others.isEmpty()) {
      delivered.remove(key.samplesKey());
    } else {
      delivered.put(key.samplesKey(), others);
    }
  }

  private void deliver(ShardedSamples samples) throws StoreUnavailable, InterruptedException {
    for (Map.Entry<Integer, SampleBatch> each : samples.parts().entrySet()) {
      if (each.getKey() > 0) {
        var _ = store.write(each.getKey(), each.getValue()); // idempotent
      }
    }
  }

  /**
   * Applies all changes atomically.
   *
   * @throws IllegalArgumentException if the store is full, or a member is too old to support rules
   */
  public void change(List<Change> changes) throws StoreUnavailable, InterruptedException {
    for (int tries = 0; tries < TRIES_MAX; tries++) {
      if (store.commit(transaction(store.read(RULES), changes)).isTaken()) {
        return;
      }
    }
    throw new StoreUnavailable("others change rules all the time");
  }

  /**
   * Seeds the cluster with its first rules. Returns false if it has rules or was seeded before, so
   * that deleted rules don't come back.
   */
  boolean fill(SortedMap<String, List<RuleGroup>> namespaces)
      throws StoreUnavailable, InterruptedException {
    if (!store.read(RULES).isEmpty() || !store.read(FILLED).isEmpty()) {
      return false;
    }
    List<Condition> conditions = new ArrayList<>();
    List<Transaction.Change> values = new ArrayList<>();
    conditions.add(new Condition(FILLED, KeyValue.ABSENT));
    values.add(new Transaction.Change(FILLED, "yes"));
    namespaces.forEach((namespace, groups) -> {
      String key = RULES + encoded(namespace);
      conditions.add(new Condition(key, KeyValue.ABSENT));
      values.add(new Transaction.Change(key, RuleFile.write(groups)));
    });
    return store.commit(new Transaction(conditions, values, null)).isTaken();
  }

  private Transaction transaction(List<KeyValue> present, List<Change> changes) {
    Map<String, Long> revisions = new HashMap<>();
    Map<String, Map<String, RuleGroup>> namespaces = new HashMap<>();
    for (KeyValue each : present) {
      revisions.put(each.key(), each.revision());
      Map<String, RuleGroup> groups = new LinkedHashMap<>();
      parsed(each).forEach(group -> groups.put(group.name(), group));
      namespaces.put(each.key(), groups);
    }
    Map<String, Map<String, RuleGroup>> changed = new TreeMap<>();
    for (Change each : changes) {
      String key = RULES + encoded(each.namespace());
      Map<String, RuleGroup> groups =
          changed.computeIfAbsent(key, _ -> namespaces.getOrDefault(key, new LinkedHashMap<>()));
      switch (each) {
        case Change.Put(String _, RuleGroup group) -> groups.put(group.name(), group);
        case Change.Delete(String _, String group) -> groups.remove(group);
        case Change.DeleteNamespace _ -> groups.clear();
      }
    }
    List<Condition> conditions = new ArrayList<>();
    List<Transaction.Change> values = new ArrayList<>();
    changed.forEach((key, groups) -> {
      conditions.add(new Condition(key, revisions.getOrDefault(key, KeyValue.ABSENT)));
      @Nullable String text =
          groups.isEmpty() ? null : RuleFile.write(List.copyOf(groups.values()));
      values.add(new Transaction.Change(key, text));
    });
    return new Transaction(conditions, values, null);
  }
}
