package io.rafttsdb.node.rules.state;

import io.rafttsdb.node.admission.ScopedBudget;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.relabel.EarlierReadingWarning;
import io.rafttsdb.node.rules.file.RuleFile;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.rules.state.OwnedRules.Namespace;
import io.rafttsdb.node.rules.state.OwnedRules.Size;
import io.rafttsdb.node.settings.FileVersions;
import io.rafttsdb.node.settings.RuleSettings;
import io.rafttsdb.node.settings.SettingsTable;
import io.rafttsdb.node.shard.ClusterStore;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.storage.api.TenantSettings;
import io.rafttsdb.storage.api.Transaction;
import io.rafttsdb.storage.api.Transaction.Change;
import io.rafttsdb.storage.api.Transaction.Condition;
import io.rafttsdb.storage.model.RequestBudget;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The rule groups of the operator (whose tenant is empty) and of the tenants, and their settings,
 * kept in the replicated key-value store. A namespace (a rule file, in Prometheus) is one value:
 * its groups in order, as YAML. Thread-safe.
 */
public final class RuleStore implements MetricSource {

  /**
   * Every change of a tenant's rules writes this key, so that one look shows whether any changed.
   */
  private static final String CHANGED = "tenant-rules-changed";

  /**
   * Before the name of a tenant that has rules. Its limits span namespaces, also those that don't
   * exist yet, so each of its changes has a condition on this key, and writes it.
   */
  private static final String GUARDS = "tenant-rule-guards/";

  /** This key exists once rule files have seeded the cluster, or have met its rules. */
  private static final String FILLED = "rule-files";

  /** Attempts at a contended change; more than the concurrent writers that occur in practice. */
  private static final int TRIES_MAX = 20;

  private record KnownSettings(List<KeyValue> values, RuleSettings read) {}

  /**
   * Everybody's rules.
   *
   * @param changed the value of {@link #CHANGED} before they were read
   */
  private record All(
      List<KeyValue> changed,
      OwnedRules ofOperator,
      Map<String, OwnedRules> ofTenants,
      List<StoredGroup> groups,
      Size sizeOfTenants) {
    Size size() {
      return ofOperator.size().plus(sizeOfTenants);
    }

    OwnedRules of(String tenant) {
      return tenant.isEmpty() ? ofOperator : ofTenants.getOrDefault(tenant, OwnedRules.NONE);
    }
  }

  private final ClusterStore store;
  private final RuleLimits limits;
  private final Parsed<Namespace> parsed = new Parsed<>(Namespace::of);
  private final EarlierReadingWarning earlierReading =
      new EarlierReadingWarning(SettingsTable.ALERT_RELABEL_CONFIGS.name());

  private volatile All known = new All(List.of(), OwnedRules.NONE, Map.of(), List.of(), Size.NONE);
  private volatile KnownSettings settings = new KnownSettings(List.of(), RuleSettings.DEFAULT);

  /** {@code memoryBytesMax} limits all parsed rules together, which every node keeps. */
  public RuleStore(ClusterStore store, long memoryBytesMax) {
    this.store = store;
    this.limits = new RuleLimits(memoryBytesMax);
  }

  /** A linearizable read of a tenant's groups, by namespace, then in file order. */
  public List<StoredGroup> read(String tenant) throws StoreUnavailable, InterruptedException {
    return renewed(tenant, store.read(KeyKind.RULES.prefix(tenant))).groups();
  }

  /** A tenant's groups as applied on this node; possibly stale. */
  public List<StoredGroup> applied(String tenant) {
    return owned(tenant).groups();
  }

  /** Whether the group's namespace is unchanged, as far as this node has applied. */
  public boolean has(StoredGroup group) {
    Condition wanted = group.unchanged();
    return wanted.equals(
        unchanged(wanted.key(), withKey(wanted.key(), store.applied(wanted.key()))));
  }

  /** Everybody's groups as applied on this node: the same list for as long as none changes. */
  public List<StoredGroup> appliedOfAll() {
    return all().groups;
  }

  /** The groups that may record the same series as a tenant's. The operator's may record any. */
  public List<StoredGroup> overlapping(String tenant) {
    return overlappingRules(tenant).stream().flatMap(each -> each.groups().stream()).toList();
  }

  private List<OwnedRules> overlappingRules(String tenant) {
    List<OwnedRules> rules = new ArrayList<>(List.of(owned("")));
    rules.addAll(tenant.isEmpty() ? all().ofTenants.values() : List.of(owned(tenant)));
    return rules;
  }

  private OwnedRules owned(String tenant) {
    return renewed(tenant, store.applied(KeyKind.RULES.prefix(tenant)));
  }

  private OwnedRules renewed(String tenant, List<KeyValue> values) {
    OwnedRules before = known.of(tenant);
    return before.values().equals(values) ? before : OwnedRules.of(values, parsed);
  }

  private All all() {
    All before = known;
    List<KeyValue> changed = store.applied(CHANGED);
    OwnedRules ofOperator = owned("");
    if (changed.equals(before.changed) && ofOperator.values().equals(before.ofOperator.values())) {
      return before;
    }
    Map<String, List<KeyValue>> values = new LinkedHashMap<>();
    for (KeyValue each : store.applied(KeyKind.RULES.prefixOfAllTenants())) {
      values
          .computeIfAbsent(KeyKind.RULES.parts(each.key()).getFirst(), _ -> new ArrayList<>())
          .add(each);
    }
    Map<String, OwnedRules> ofTenants = new HashMap<>();
    List<StoredGroup> groups = new ArrayList<>(ofOperator.groups());
    Size size = Size.NONE;
    for (Map.Entry<String, List<KeyValue>> each : values.entrySet()) {
      OwnedRules rules = renewed(each.getKey(), each.getValue());
      ofTenants.put(each.getKey(), rules);
      groups.addAll(rules.groups());
      size = size.plus(rules.size());
    }
    All present = new All(changed, ofOperator, ofTenants, List.copyOf(groups), size);
    known = present;
    return present;
  }

  /** As applied on this node. */
  public int clusterVersion() {
    return store.table().clusterVersion();
  }

  /** The settings of tenants as applied on this node. */
  public TenantSettings tenants() {
    return TenantSettings.in(store.table().settings());
  }

  /**
   * The settings as applied on this node. Cached: every slot reads them, and they rarely change.
   */
  public RuleSettings settings() {
    List<KeyValue> values = store.applied(RuleSettings.PREFIX);
    KnownSettings last = settings;
    if (!last.values.equals(values)) {
      last = new KnownSettings(values, RuleSettings.of(values));
      earlierReading.check(last.read.alertRelabeling());
      settings = last;
    }
    return last.read;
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
    List<OwnedRules> rules = overlappingRules(key.tenant());
    Predicate<StoredGroup> isOther = other -> !other.key().equals(key) && counts.test(other);
    own.removeIf(metric -> isRecordedBy(rules, metric, isOther));
    return own;
  }

  /** Whether one of these groups records a metric, so that a tenant's rules may read it. */
  public boolean isRecordedBy(String tenant, String metric, Predicate<StoredGroup> groups) {
    return isRecordedBy(overlappingRules(tenant), metric, groups);
  }

  /** Like {@link #isRecordedBy}, among the groups of one tenant, or of the operator. */
  public boolean isRecordedByOwner(String owner, String metric, Predicate<StoredGroup> groups) {
    return isRecordedBy(List.of(owned(owner)), metric, groups);
  }

  private static boolean isRecordedBy(
      List<OwnedRules> rules, String metric, Predicate<StoredGroup> groups) {
    for (OwnedRules each : rules) {
      if (each.recorders().getOrDefault(metric, List.of()).stream().anyMatch(groups)) {
        return true;
      }
    }
    return false;
  }

  /** The store finds values by prefix, and one name may be the prefix of another. */
  public static Optional<KeyValue> withKey(String key, List<KeyValue> values) {
    return values.stream().findFirst().filter(each -> each.key().equals(key));
  }

  /**
   * A namespace to change.
   *
   * @param isRestored whether its rules come from a backup, which may exceed a lowered limit on
   *     their number, and the limit on names
   * @param expected the {@linkplain RuleNamespaces#digest digests} that namespaces of the same
   *     tenant must have when the change is made
   */
  public record Target(
      String tenant, String namespace, boolean isRestored, Map<String, String> expected) {}

  /** A namespace is not as a change has expected. */
  public static final class Outdated extends RuntimeException {
    private static final long serialVersionUID = 1L;

    Outdated(String namespace) {
      super("the namespace " + namespace + " has changed since it was read: read it again");
    }
  }

  /**
   * Changes the groups of a namespace atomically. {@code edit} gets them by name, in order, and
   * runs again if another change came first.
   *
   * @throws IllegalArgumentException if the namespace or the store is full, or the rules would
   *     exceed one of the {@link RuleLimits}
   * @throws Outdated if a namespace is not as the target expects
   */
  public void change(Target target, RequestBudget budget, Consumer<Map<String, RuleGroup>> edit)
      throws StoreUnavailable, InterruptedException {
    for (int tries = 0; tries < TRIES_MAX; tries++) {
      try (ScopedBudget attempt = new ScopedBudget(budget)) {
        if (store.commit(transaction(target, attempt, edit)).isTaken()) {
          return;
        }
      }
    }
    throw new StoreUnavailable(
        "the update kept conflicting with concurrent rule changes; try again");
  }

  /**
   * Like {@link #change}, for the edit of a rule file, which gets the versions that other nodes
   * have brought and adds its own. Returns whether any group has changed.
   */
  public boolean applyFileEdit(
      String namespace, BiConsumer<Map<String, RuleGroup>, FileVersions> edit)
      throws StoreUnavailable, InterruptedException {
    String key = KeyKind.RULES.key("", namespace);
    for (int tries = 0; tries < TRIES_MAX; tries++) {
      FileVersions versions = FileVersions.read(store, key);
      Transaction ofGroups =
          transaction(
              new Target("", namespace, false, Map.of()),
              RequestBudget.UNLIMITED,
              groups -> edit.accept(groups, versions));
      List<Condition> conditions = new ArrayList<>(ofGroups.conditions());
      conditions.add(versions.unchanged());
      // Writing the same groups again would abort the slots that are being evaluated.
      List<Change> changes = new ArrayList<>(ofGroups.changes());
      String present = withKey(key, store.applied(key)).map(KeyValue::value).orElse(null);
      boolean hasChanged = !changes.remove(new Change(key, present));
      changes.add(versions.stored());
      changes.add(new Change(FILLED, "yes"));
      if (store.commit(new Transaction(conditions, changes, null)).isTaken()) {
        var _ = store.read(key); // waits until this node has applied it
        return hasChanged;
      }
    }
    throw new StoreUnavailable("the edit kept conflicting with concurrent rule changes");
  }

  private Transaction transaction(
      Target target, RequestBudget budget, Consumer<Map<String, RuleGroup>> edit)
      throws StoreUnavailable, InterruptedException {
    String tenant = target.tenant;
    // A user's label may have any value, and this one becomes a part of keys.
    if (!tenant.isEmpty() && !TenantSettings.isName(tenant)) {
      throw new IllegalArgumentException(
          "only a tenant whose name has "
              + TenantSettings.NAME_FORM
              + " can have rules: ask the operator for such a name");
    }
    String key = KeyKind.RULES.key(tenant, target.namespace);
    String guardKey = GUARDS + tenant;
    // First, so that the rules are at least as new as the guard.
    Condition guard = unchanged(guardKey, withKey(guardKey, store.read(guardKey)));
    Optional<KeyValue> present = withKey(key, store.applied(key));
    List<Condition> conditions = conditions(target, present, budget);
    Namespace before = present.map(parsed::of).orElse(Namespace.NONE);
    Map<String, RuleGroup> groups = new LinkedHashMap<>();
    before.groups().forEach(each -> groups.put(each.name(), each));
    edit.accept(groups);
    if (groups.values().stream().anyMatch(StoredNamespace::isUnreadable)) {
      throw new IllegalArgumentException(StoredNamespace.REFUSAL);
    }
    if (!target.isRestored) {
      RuleNamespaces.checkNames(tenant, target.namespace, groups.values(), before.groups());
    }
    All all = all();
    limits.checkMemory(Size.of(groups.values(), 0).minus(before.size()), all.size());
    String text = groups.isEmpty() ? null : readable(List.copyOf(groups.values()), budget);
    if (tenant.isEmpty()) {
      return new Transaction(conditions, List.of(new Change(key, text)), null);
    }

    if (!tenants().isOn()) {
      throw new IllegalArgumentException(
          "this cluster has no tenants: the setting tenant_label is not set");
    }
    groups.values().forEach(RuleLimits::checkOfTenant);
    String value = text == null ? null : StoredNamespace.compressed(text);
    Size more =
        Size.of(groups.values(), value == null ? 0 : key.length() + value.length())
            .minus(before.size());
    Size own = owned(tenant).size();
    long rulesMax = target.isRestored ? 0 : tenants().rulesMaxOf(tenant);
    // Fewer groups may compress worse, which must not prevent a delete.
    if (!Set.copyOf(before.groups()).containsAll(groups.values())) {
      limits.checkTenant(tenant, rulesMax, more, own, all.sizeOfTenants);
    }
    boolean hasRules = own.plus(more).groups() > 0;
    conditions.addFirst(guard);
    return new Transaction(
        conditions,
        List.of(
            new Change(key, value),
            new Change(guardKey, hasRules ? "yes" : null),
            new Change(CHANGED, "yes")),
        null);
  }

  /** Makes apply check that the target, and the namespaces that it expects, are as they are now. */
  private List<Condition> conditions(
      Target target, Optional<KeyValue> ofTarget, RequestBudget budget) {
    List<Condition> conditions = new ArrayList<>();
    conditions.add(unchanged(KeyKind.RULES.key(target.tenant, target.namespace), ofTarget));
    target.expected.forEach((namespace, digest) -> {
      Optional<KeyValue> value = ofTarget;
      if (!namespace.equals(target.namespace)) {
        String key = KeyKind.RULES.key(target.tenant, namespace);
        value = withKey(key, store.applied(key));
        conditions.add(unchanged(key, value));
      }
      List<RuleGroup> groups = value.map(parsed::of).orElse(Namespace.NONE).groups();
      try (ScopedBudget writing = new ScopedBudget(budget)) {
        writing.charge(RuleFile.writingBytes(groups));
        if (!RuleNamespaces.digest(groups).equals(digest)) {
          throw new Outdated(namespace);
        }
      }
    });
    return conditions;
  }

  private static Condition unchanged(String key, Optional<KeyValue> present) {
    return new Condition(key, present.map(KeyValue::revision).orElse(KeyValue.ABSENT));
  }

  @Override
  public void collect(MetricSink sink) {
    sink.gauge(
        "raft_tsdb_rules_bytes", "Memory that the parsed rules take.", all().size().memoryBytes());
    sink.gauge(
        "raft_tsdb_rules_bytes_max",
        "Memory that the parsed rules may take before this node refuses to add more.",
        limits.memoryBytesMax());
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
   * @param namespaces each has passed {@link RuleNamespaces#checkNames}
   * @throws IllegalArgumentException if they don't fit into one log entry, which no retry changes
   */
  public boolean fill(SortedMap<String, List<RuleGroup>> namespaces)
      throws StoreUnavailable, InterruptedException {
    if (!store.read(FILLED).isEmpty()) {
      return false;
    }
    if (!store.read(KeyKind.RULES.prefix("")).isEmpty()) {
      var _ = store.commit(new Transaction(List.of(), List.of(new Change(FILLED, "yes")), null));
      return false;
    }
    List<Condition> conditions = new ArrayList<>();
    List<Change> values = new ArrayList<>();
    conditions.add(new Condition(FILLED, KeyValue.ABSENT));
    values.add(new Change(FILLED, "yes"));
    namespaces.forEach((namespace, groups) -> {
      String key = KeyKind.RULES.key("", namespace);
      conditions.add(new Condition(key, KeyValue.ABSENT));
      values.add(new Change(key, readable(groups, RequestBudget.UNLIMITED)));
    });
    return store.commit(new Transaction(conditions, values, null)).isTaken();
  }
}
