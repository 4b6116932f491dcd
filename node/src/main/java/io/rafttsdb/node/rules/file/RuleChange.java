package io.rafttsdb.node.rules.file;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The difference between a group and its desired state.
 *
 * @param rules names of added, changed or deleted rules, each once; empty if only their order or
 *     the group's own fields differ
 */
public record RuleChange(Kind kind, String namespace, String group, List<String> rules) {

  public enum Kind {
    ADD,
    CHANGE,
    DELETE
  }

  public RuleChange {
    rules = List.copyOf(rules);
  }

  /**
   * The changes that turn {@code present} into {@code wanted}, by namespace, then in group order.
   */
  public static List<RuleChange> between(
      SortedMap<String, List<RuleGroup>> present, SortedMap<String, List<RuleGroup>> wanted) {
    List<RuleChange> changes = new ArrayList<>();
    Stream.concat(present.keySet().stream(), wanted.keySet().stream())
        .distinct()
        .sorted()
        .forEach(namespace -> {
          List<RuleGroup> old = present.getOrDefault(namespace, List.of());
          List<RuleGroup> next = wanted.getOrDefault(namespace, List.of());
          for (RuleGroup group : next) {
            RuleGroup before = named(old, group.name());
            if (!group.equals(before)) {
              changes.add(of(namespace, before, group));
            }
          }
          for (RuleGroup group : old) {
            if (named(next, group.name()) == null) {
              changes.add(new RuleChange(Kind.DELETE, namespace, group.name(), names(group)));
            }
          }
        });
    return changes;
  }

  private static @Nullable RuleGroup named(List<RuleGroup> groups, String name) {
    return groups.stream().filter(group -> group.name().equals(name)).findFirst().orElse(null);
  }

  private static RuleChange of(String namespace, @Nullable RuleGroup before, RuleGroup group) {
    if (before == null) {
      return new RuleChange(Kind.ADD, namespace, group.name(), names(group));
    }
    Set<Rule> old = new HashSet<>(before.rules());
    Set<Rule> next = new HashSet<>(group.rules());
    List<String> names =
        Stream.concat(
                before.rules().stream().filter(rule -> !next.contains(rule)),
                group.rules().stream().filter(rule -> !old.contains(rule)))
            .map(Rule::name)
            .distinct()
            .toList();
    return new RuleChange(Kind.CHANGE, namespace, group.name(), names);
  }

  private static List<String> names(RuleGroup group) {
    return group.rules().stream().map(Rule::name).distinct().toList();
  }
}
