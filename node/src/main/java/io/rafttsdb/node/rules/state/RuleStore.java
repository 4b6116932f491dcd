package io.rafttsdb.node.rules.state;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.admission.ScopedBudget;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.relabel.EarlierReadingWarning;
import io.rafttsdb.node.rules.file.RuleFile;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.settings.RuleSettings;
import io.rafttsdb.node.shard.ClusterStore;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.storage.api.Transaction;
import io.rafttsdb.storage.api.Transaction.Change;
import io.rafttsdb.storage.api.Transaction.Condition;
import io.rafttsdb.storage.model.RequestBudget;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.WeakHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The cluster's rule groups and their settings, kept in the replicated key-value store. A namespace
 * (a rule file, in Prometheus) is one value: its groups in order, as YAML. Thread-safe.
 */
public final class RuleStore implements MetricSource {

  static final String RULES = "rules/";
  static final String SLOTS = "rule-slots/";

  /** This key exists once rule files have seeded the cluster. */
  private static final String FILLED = "rule-files";

  /** Attempts at a contended change; more than the concurrent writers that occur in practice. */
  private static final int TRIES_MAX = 20;

  /**
   * What the values of some keys parse to. Cached, since they are read several times a second, for
   * as long as the storage holds the value.
   */
  public static final class Parsed<T> {
    private final Map<KeyValue, T> known = Collections.synchronizedMap(new WeakHashMap<>());
    private final Function<KeyValue, T> parser;

    public Parsed(Function<KeyValue, T> parser) {
      this.parser = parser;
    }

    public T of(KeyValue value) {
      return known.computeIfAbsent(value, parser);
    }
  }

  private record KnownSettings(List<KeyValue> values, RuleSettings read) {}

  private final ClusterStore store;
  private final long memoryBytesMax;
  private final Parsed<Namespace> parsed = new Parsed<>(Namespace::of);
  private final EarlierReadingWarning earlierReading =
      new EarlierReadingWarning(RuleSettings.ALERT_RELABEL_CONFIGS);

  private volatile KnownSettings settings = new KnownSettings(List.of(), RuleSettings.DEFAULT);

  /** {@code memoryBytesMax} limits all parsed rules together, which every node keeps. */
  public RuleStore(ClusterStore store, long memoryBytesMax) {
    this.store = store;
    this.memoryBytesMax = memoryBytesMax;
  }

  private record Namespace(List<RuleGroup> groups, long memoryBytes) {
    static Namespace of(KeyValue stored) {
      List<RuleGroup> groups = StoredNamespace.groups(stored);
      return new Namespace(groups, RuleGroup.memoryBytes(groups));
    }
  }

  /**
   * A group in the store.
   *
   * @param revision the revision of its namespace's value
   */
  public record StoredGroup(String namespace, RuleGroup group, long revision) {
    public GroupKey key() {
      return new GroupKey(namespace, group.name());
    }

    /** Holds as long as the group's namespace has not changed. */
    Condition unchanged() {
      return new Condition(RULES + encoded(namespace), revision);
    }

    public SlotPlan plan(RuleSettings settings) {
      return SlotPlan.of(key(), group, settings);
    }

    public static SortedMap<String, List<RuleGroup>> byNamespace(List<StoredGroup> groups) {
      SortedMap<String, List<RuleGroup>> namespaces = new TreeMap<>();
      for (StoredGroup each : groups) {
        namespaces.computeIfAbsent(each.namespace, _ -> new ArrayList<>()).add(each.group);
      }
      return namespaces;
    }
  }

  static String encoded(String name) {
    return URLEncoder.encode(name, UTF_8);
  }

  static String decoded(String name) {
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
  public List<StoredGroup> applied() {
    return groups(store.applied(RULES));
  }

  private List<StoredGroup> groups(List<KeyValue> values) {
    List<StoredGroup> groups = new ArrayList<>();
    for (KeyValue each : values) {
      String namespace = namespaceOf(each);
      for (RuleGroup group : parsed.of(each).groups) {
        groups.add(new StoredGroup(namespace, group, each.revision()));
      }
    }
    return groups;
  }

  /**
   * The settings as applied on this node. Cached: every slot reads them, and they rarely change.
   */
  public RuleSettings settings() {
    List<KeyValue> values = store.applied(RuleSettings.PREFIX);
    KnownSettings known = settings;
    if (!known.values.equals(values)) {
      known = new KnownSettings(values, RuleSettings.of(values));
      earlierReading.check(known.read.alertRelabeling());
      settings = known;
    }
    return known.read;
  }

  /**
   * Those of a group's metrics that no other group records at this timestamp. The storage does not
   * know which group owns a series, and a stale marker on another group's series would displace its
   * next sample.
   */
  public Set<String> ownMetrics(GroupKey key, Collection<String> metrics, long sampleMs) {
    RuleSettings present = settings();
    return without(key, metrics, other -> other.plan(present).recordsAt(sampleMs));
  }

  /** Those of a group's metrics that no other group records at all. */
  public Set<String> unsharedMetrics(GroupKey key, Collection<String> metrics) {
    return without(key, metrics, _ -> true);
  }

  private Set<String> without(
      GroupKey key, Collection<String> metrics, Predicate<StoredGroup> counts) {
    Set<String> own = new HashSet<>(metrics);
    if (own.isEmpty()) {
      return own;
    }
    for (StoredGroup other : applied()) {
      if (!other.key().equals(key) && counts.test(other)) {
        other.group().records().forEach(own::remove);
      }
    }
    return own;
  }

  /** The store finds values by prefix, and one name may be the prefix of another. */
  public static Optional<KeyValue> withKey(String key, List<KeyValue> values) {
    return values.stream().findFirst().filter(each -> each.key().equals(key));
  }

  /**
   * Changes the groups of a namespace atomically. {@code edit} gets them by name, in order, and
   * runs again if another change came first.
   *
   * @throws IllegalArgumentException if the namespace or the store is full, or the rules would take
   *     too much of the heap
   */
  public void change(String namespace, RequestBudget budget, Consumer<Map<String, RuleGroup>> edit)
      throws StoreUnavailable, InterruptedException {
    String key = RULES + encoded(namespace);
    for (int tries = 0; tries < TRIES_MAX; tries++) {
      Optional<KeyValue> present = withKey(key, store.read(key));
      Map<String, RuleGroup> groups = new LinkedHashMap<>();
      Namespace before = present.map(parsed::of).orElse(new Namespace(List.of(), 0));
      before.groups.forEach(each -> groups.put(each.name(), each));
      edit.accept(groups);
      if (groups.values().stream().anyMatch(StoredNamespace::isUnreadable)) {
        throw new IllegalArgumentException(
            "the stored rules of this namespace can't be read; replace or delete all of it");
      }
      Condition unchanged =
          new Condition(key, present.map(KeyValue::revision).orElse(KeyValue.ABSENT));
      checkGrowth(RuleGroup.memoryBytes(groups.values()) - before.memoryBytes);
      try (ScopedBudget attempt = new ScopedBudget(budget)) {
        String text = groups.isEmpty() ? null : readable(List.copyOf(groups.values()), attempt);
        List<Change> changes = List.of(new Change(key, text));
        if (store.commit(new Transaction(List.of(unchanged), changes, null)).isTaken()) {
          return;
        }
      }
    }
    throw new StoreUnavailable(
        "the update kept conflicting with concurrent rule changes; try again");
  }

  /** Rules can always be deleted or shortened, even if the heap has become smaller. */
  private void checkGrowth(long moreBytes) {
    if (moreBytes > 0 && memoryBytes() + moreBytes > memoryBytesMax) {
      throw new IllegalArgumentException(
          "all rules together would exceed the limit of "
              + (memoryBytesMax >> 20)
              + " MiB of this node's heap: delete some rules, or give the nodes more heap (-Xmx)");
    }
  }

  private long memoryBytes() {
    return store.applied(RULES).stream().mapToLong(each -> parsed.of(each).memoryBytes).sum();
  }

  @Override
  public void collect(MetricSink sink) {
    sink.gauge("raft_tsdb_rules_bytes", "Memory that the parsed rules take.", memoryBytes());
    sink.gauge(
        "raft_tsdb_rules_bytes_max",
        "Memory that the parsed rules may take before this node refuses to add more.",
        memoryBytesMax);
  }

  /** The text of a namespace; throws a RuleError if its groups together exceed a reader's limit. */
  private static String readable(List<RuleGroup> groups, RequestBudget budget) {
    String text;
    try (ScopedBudget writing = new ScopedBudget(budget)) {
      writing.charge(RuleFile.writingBytes(groups));
      text = RuleFile.write(groups);
    }
    try (ScopedBudget reading = new ScopedBudget(budget)) {
      List<RuleGroup> _ = RuleFile.parseStored(text, reading);
    }
    budget.charge((2L + EntrySize.COPIES) * text.length());
    return text;
  }

  /**
   * Seeds the cluster with its first rules. Returns false if it has rules or was seeded before, so
   * that deleted rules don't come back.
   *
   * @throws IllegalArgumentException if they don't fit into one log entry, which no retry changes
   */
  public boolean fill(SortedMap<String, List<RuleGroup>> namespaces)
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
      values.add(new Change(key, readable(groups, RequestBudget.UNLIMITED)));
    });
    return store.commit(new Transaction(conditions, values, null)).isTaken();
  }
}
