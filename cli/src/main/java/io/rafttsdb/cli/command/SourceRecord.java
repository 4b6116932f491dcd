package io.rafttsdb.cli.command;

import static io.rafttsdb.cli.command.ClusterClient.escaped;

import io.rafttsdb.node.rules.file.RuleGroup;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The groups that {@code apply} has made or taken over for one source.
 *
 * <p>The cluster keeps it as a group without rules, whose labels list them. So it goes wherever the
 * rules go, also into backups, and whoever may change the rules may write it, on any release.
 *
 * @param place the path of the files that were applied last; empty if it is unknown or not needed
 * @param groups each as {@link #key} gives it
 */
public record SourceRecord(String source, String place, Set<String> groups) {

  public static final String NAMESPACE = "raft-tsdb-apply";

  private static final String PLACE = "place";

  public SourceRecord {
    // A record without groups is not stored.
    place = groups.isEmpty() ? "" : place;
  }

  public static String key(String namespace, String group) {
    return escaped(namespace) + "/" + escaped(group);
  }

  public static List<SourceRecord> allIn(Map<String, List<RuleGroup>> namespaces) {
    return namespaces.getOrDefault(NAMESPACE, List.of()).stream().map(SourceRecord::of).toList();
  }

  public static SourceRecord of(RuleGroup group) {
    Map<String, String> keys = new TreeMap<>(group.labels());
    keys.remove(PLACE);
    return new SourceRecord(
        group.name(), group.labels().getOrDefault(PLACE, ""), Set.copyOf(keys.values()));
  }

  /** With the groups of both, and a place only if they agree on it. */
  public SourceRecord with(SourceRecord other) {
    Set<String> all = new TreeSet<>(groups);
    all.addAll(other.groups);
    return new SourceRecord(
        source, groups.isEmpty() || place.equals(other.place) ? other.place : "", all);
  }

  /** With only the groups of these namespaces. */
  public SourceRecord within(Set<String> namespaces) {
    List<String> starts = namespaces.stream().map(namespace -> key(namespace, "")).toList();
    Set<String> kept = new TreeSet<>(groups);
    kept.removeIf(key -> starts.stream().noneMatch(key::startsWith));
    return new SourceRecord(source, place, kept);
  }

  public RuleGroup asGroup() {
    SortedMap<String, String> labels = new TreeMap<>();
    new TreeSet<>(groups).forEach(key -> labels.put("group_" + (labels.size() + 1), key));
    if (!place.isEmpty()) {
      labels.put(PLACE, place);
    }
    return new RuleGroup(source, 0, -1, 0, labels, List.of());
  }
}
