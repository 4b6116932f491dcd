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
import io.rafttsdb.storage.model.Transaction.Change;
import io.rafttsdb.storage.model.Transaction.Condition;
import io.rafttsdb.storage.model.Transaction.KeyValue;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Consumer;
import java.util.function.Function;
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

  /**
   * What the values of some keys parse to. Cached, since they are read several times a second, for
   * as long as the storage holds the value.
   */
  static final class Parsed<T> {
    private final Map<KeyValue, T> known = Collections.synchronizedMap(new WeakHashMap<>());
    private final Function<KeyValue, T> parser;

    Parsed(Function<KeyValue, T> parser) {
      this.parser = parser;
    }

    T of(KeyValue value) {
      return known.computeIfAbsent(value, parser);
    }
  }

  private record KnownSettings(List<KeyValue> values, RuleSettings read) {}

  private final ClusterStore store;
  private final Parsed<List<RuleGroup>> parsed = new Parsed<>(StoredNamespace::groups);
  private final Parsed<Slot> slots =
      new Parsed<>(
          each -> new Slot(json(each, "the state of rules", GroupStatus::of), each.revision()));
  private final Parsed<List<Alert>> alerts =
      new Parsed<>(each -> json(each, "alerts", json -> json.list("alerts", Alert::of)));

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

  private static String encoded(String name) {
    return URLEncoder.encode(name, UTF_8);
  }

  private static String decoded(String name) {
    return URLDecoder.decode(name, UTF_8);
  }

  static String namespaceOf(KeyValue rules) {
    return decoded(rules.key().substring(RULES.length()));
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
      String namespace = namespaceOf(each);
      for (RuleGroup group : parsed.of(each)) {
        groups.add(new StoredGroup(namespace, group, each.revision()));
      }
    }
    return groups;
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
    Map<GroupKey, Slot> all = new HashMap<>();
    store.applied(SLOTS).forEach(each -> all.put(GroupKey.ofSlot(each.key()), slots.of(each)));
    return all;
  }

  /** Alerts of a group, as this node has applied them. */
  List<Alert> alerts(GroupKey key) {
    return withKey(key.alertsKey(), store.applied(key.alertsKey()))
        .map(alerts::of)
        .orElse(List.of());
  }

  /** The store finds values by prefix, and one name may be the prefix of another. */
  private static Optional<KeyValue> withKey(String key, List<KeyValue> values) {
    return values.stream().filter(each -> each.key().equals(key)).findFirst();
  }

  private static <T> T json(KeyValue value, String what, JsonObject.Reader<T> reader) {
    try {
      return JsonObject.parse(value.value().getBytes(UTF_8), reader);
    } catch (IOException e) {
      throw new UncheckedIOException(what + " can't be read: " + value.key(), e);
    }
  }

  private static @Nullable String text(List<Alert> ofGroup) {
    return ofGroup.isEmpty()
        ? null
        : new JsonObject().with("alerts", ofGroup.stream().map(Alert::json).toList()).toLine();
  }

  /** The result of a slot; {@code alertsBefore} are the alerts that it started from. */
  record Evaluated(
      GroupStatus status, List<Alert> alertsBefore, List<Alert> alerts, Recorded samples) {}

  /**
   * Commits the result of a slot atomically, unless another node committed it first or the rules
   * have changed meanwhile.
   *
   * @param before the previous slot; null if there was none
   */
  Committed commit(StoredGroup group, @Nullable Slot before, Evaluated evaluated)
      throws StoreUnavailable, InterruptedException {
    GroupKey key = group.key();
    ShardedSamples sharded = evaluated.samples.byShard(store.shards());
    String others = sharded.others();
    List<Change> changes = new ArrayList<>();
    changes.add(new Change(key.slotKey(), evaluated.status.json().toLine()));
    changes.add(new Change(key.samplesKey(), others.isEmpty() ? null : others));
    if (!evaluated.alerts.equals(evaluated.alertsBefore)) {
      changes.add(new Change(key.alertsKey(), text(evaluated.alerts)));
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
  void end(GroupKey key, Slot last, Recorded ends) throws StoreUnavailable, InterruptedException {
    deliverLast(key);
    delivered.remove(key.samplesKey());
    ShardedSamples sharded = ends.byShard(store.shards());
    deliver(sharded);
    var _ =
        store.commit(
            new Transaction(
                List.of(new Condition(key.slotKey(), last.revision)),
                List.of(
                    new Change(key.slotKey(), null),
                    new Change(key.alertsKey(), null),
                    new Change(key.samplesKey(), null)),
                sharded.parts().get(0)));
  }

  /**
   * Delivers the last slot's samples to their shards, in case the node that committed it could not.
   */
  void deliverLast(GroupKey key) throws StoreUnavailable, InterruptedException {
    KeyValue last = withKey(key.samplesKey(), store.applied(key.samplesKey())).orElse(null);
    if (last != null && !last.value().equals(delivered.get(key.samplesKey()))) {
      deliver(key, last.value(), ShardedSamples.parse(last.value()));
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
   * Changes the groups of a namespace atomically. {@code edit} gets them by name, in order, and
   * runs again if another change came first.
   *
   * @throws IllegalArgumentException if the namespace or the store is full, or a member is too old
   *     to support rules
   */
  void change(String namespace, Consumer<Map<String, RuleGroup>> edit)
      throws StoreUnavailable, InterruptedException {
    String key = RULES + encoded(namespace);
    for (int tries = 0; tries < TRIES_MAX; tries++) {
      Optional<KeyValue> present = withKey(key, store.read(key));
      Map<String, RuleGroup> groups = new LinkedHashMap<>();
      present.map(parsed::of).orElse(List.of()).forEach(each -> groups.put(each.name(), each));
      edit.accept(groups);
      if (groups.values().stream().anyMatch(StoredNamespace::isUnreadable)) {
        throw new IllegalArgumentException(
            "the stored rules of this namespace can't be read; replace or delete all of it");
      }
      Condition unchanged =
          new Condition(key, present.map(KeyValue::revision).orElse(KeyValue.ABSENT));
      String text = groups.isEmpty() ? null : readable(List.copyOf(groups.values()));
      List<Change> changes = List.of(new Change(key, text));
      if (store.commit(new Transaction(List.of(unchanged), changes, null)).isTaken()) {
        return;
      }
    }
    throw new StoreUnavailable("others change rules all the time");
  }

  /** The text of a namespace; throws a RuleError if its groups together exceed a reader's limit. */
  private static String readable(List<RuleGroup> groups) {
    String text = RuleFile.write(groups);
    List<RuleGroup> _ = RuleFile.parseStored(text);
    return text;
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
    List<Change> values = new ArrayList<>();
    conditions.add(new Condition(FILLED, KeyValue.ABSENT));
    values.add(new Change(FILLED, "yes"));
    namespaces.forEach((namespace, groups) -> {
      String key = RULES + encoded(namespace);
      conditions.add(new Condition(key, KeyValue.ABSENT));
      values.add(new Change(key, readable(groups)));
    });
    return store.commit(new Transaction(conditions, values, null)).isTaken();
  }
}
