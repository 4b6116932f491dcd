package io.rafttsdb.node.rules.file;

import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Temporality;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Rules that are evaluated together, in order.
 *
 * @param intervalMs 0: the cluster's {@code evaluation_interval}
 * @param queryOffsetMs how far before the slot's time the rules query; -1: the cluster's {@code
 *     rule_query_offset}
 * @param limit maximum series or alerts per rule; 0: unlimited
 * @param labels added to all rules; a rule's own labels win
 */
public record RuleGroup(
    String name,
    long intervalMs,
    long queryOffsetMs,
    int limit,
    SortedMap<String, String> labels,
    List<Rule> rules) {

  /** The objects of a parsed rule or group, without its labels and characters. */
  private static final int RULE_BYTES = 320;

  /** A label or annotation in a map, without its characters. */
  public static final int PAIR_BYTES = 140;

  public RuleGroup {
    if (name.isEmpty() || intervalMs < 0 || queryOffsetMs < -1 || limit < 0) {
      throw new IllegalArgumentException(
          "invalid rule group \""
              + name
              + "\", interval "
              + intervalMs
              + " ms"
              + ", query offset "
              + queryOffsetMs
              + " ms, limit "
              + limit);
    }
    labels = Collections.unmodifiableSortedMap(new TreeMap<>(labels));
    rules = List.copyOf(rules);
  }

  /** The metric names that the group records, sorted. */
  public List<String> records() {
    return rules.stream()
        .filter(rule -> !rule.isAlert())
        .map(Rule::name)
        .distinct()
        .sorted()
        .toList();
  }

  /**
   * Identifies each rule by name and labels, so that it keeps its alerts across any other change.
   * Rules that share both are numbered in order.
   */
  public List<String> ruleIds() {
    Map<List<Object>, Integer> counts = new HashMap<>();
    List<String> ids = new ArrayList<>();
    for (Rule rule : rules) {
      int before = counts.merge(List.of(rule.name(), rule.labels()), 1, Integer::sum) - 1;
      ids.add(rule.name() + rule.labels() + (before == 0 ? "" : before));
    }
    return ids;
  }

  /** An estimate of the memory that these groups take. */
  public static long memoryBytes(Collection<RuleGroup> groups) {
    long bytes = 0;
    for (RuleGroup group : groups) {
      bytes += RULE_BYTES + 2L * group.name.length() + memoryBytes(group.labels);
      for (Rule rule : group.rules) {
        bytes += RULE_BYTES + 2L * (rule.name().length() + rule.expr().length());
        bytes += memoryBytes(rule.labels()) + memoryBytes(rule.annotations());
      }
    }
    return bytes;
  }

  private static long memoryBytes(Map<String, String> texts) {
    long bytes = 0;
    for (Map.Entry<String, String> each : texts.entrySet()) {
      bytes += PAIR_BYTES + 2L * (each.getKey().length() + each.getValue().length());
    }
    return bytes;
  }

  /** The labels under which a recording rule stores a result series. */
  public Labels recorded(Rule rule, Labels ofSeries) {
    // A delta that a rule finds again in the lookback would count again.
    Labels.Builder recorded =
        Temporality.without(ofSeries).toBuilder().set(Labels.METRIC_NAME, rule.name());
    labels.forEach(recorded::set);
    rule.labels().forEach(recorded::set);
    return recorded.build();
  }

  /**
   * The timestamps of recorded samples.
   *
   * @param newestMs that of the newest slot that is due
   * @param intervalMs the distance between them
   */
  public record SampleTimes(long newestMs, long intervalMs) {}
}
