package io.rafttsdb.node.rules.state;

import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.settings.RuleSettings;
import io.rafttsdb.storage.api.Transaction.Condition;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A group in the store.
 *
 * @param revision the revision of its namespace's value
 */
public record StoredGroup(String tenant, String namespace, RuleGroup group, long revision) {
  public GroupKey key() {
    return new GroupKey(tenant, namespace, group.name());
  }

  /** A condition that holds as long as the group's namespace has not changed. */
  Condition unchanged() {
    return new Condition(KeyKind.RULES.key(tenant, namespace), revision);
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
