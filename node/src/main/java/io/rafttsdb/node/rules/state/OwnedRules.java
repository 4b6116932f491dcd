package io.rafttsdb.node.rules.state;

import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.storage.api.KeyValue;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The parsed rules of one tenant, or of the operator.
 *
 * @param values the stored namespaces
 * @param groups by namespace, then in file order
 * @param recorders for each metric, the groups that record it
 */
record OwnedRules(
    List<KeyValue> values,
    List<StoredGroup> groups,
    Map<String, List<StoredGroup>> recorders,
    Size size) {
  static final OwnedRules NONE = new OwnedRules(List.of(), List.of(), Map.of(), Size.NONE);

  /**
   * What rules count towards their limits.
   *
   * @param rules a group without any counts as one
   * @param length characters in the store
   */
  record Size(long groups, long rules, long memoryBytes, long length) {
    static final Size NONE = new Size(0, 0, 0, 0);

    static Size of(Collection<RuleGroup> groups, long length) {
      long rules = groups.stream().mapToLong(each -> Math.max(1, each.rules().size())).sum();
      return new Size(groups.size(), rules, RuleGroup.memoryBytes(groups), length);
    }

    Size plus(Size other) {
      return new Size(
          groups + other.groups,
          rules + other.rules,
          memoryBytes + other.memoryBytes,
          length + other.length);
    }

    Size minus(Size other) {
      return new Size(
          groups - other.groups,
          rules - other.rules,
          memoryBytes - other.memoryBytes,
          length - other.length);
    }
  }

  record Namespace(List<RuleGroup> groups, Size size) {
    static final Namespace NONE = new Namespace(List.of(), Size.NONE);

    static Namespace of(KeyValue stored) {
      List<RuleGroup> groups = StoredNamespace.groups(stored);
      return new Namespace(groups, Size.of(groups, TenantRoom.length(List.of(stored))));
    }
  }

  static OwnedRules of(List<KeyValue> values, Parsed<Namespace> parsed) {
    List<StoredGroup> groups = new ArrayList<>();
    Map<String, List<StoredGroup>> recorders = new HashMap<>();
    Size size = Size.NONE;
    for (KeyValue each : values) {
      List<String> names = KeyKind.RULES.parts(each.key());
      Namespace namespace = parsed.of(each);
      size = size.plus(namespace.size);
      for (RuleGroup group : namespace.groups) {
        StoredGroup stored = new StoredGroup(names.get(0), names.get(1), group, each.revision());
        groups.add(stored);
        group
            .records()
            .forEach(
                metric -> recorders.computeIfAbsent(metric, _ -> new ArrayList<>(1)).add(stored));
      }
    }
    return new OwnedRules(values, List.copyOf(groups), recorders, size);
  }
}
