package io.rafttsdb.node.rules;

import io.rafttsdb.storage.model.RequestBudget;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * The labels of a rule's active alerts, for results whose label templates can't be expanded at the
 * moment. The error as a label's text would make another alert, and resolve the one that there is.
 * Not thread-safe.
 */
final class EarlierLabels {

  private final Collection<Alert> active;
  private final RequestBudget budget;

  /** By the names that are left out; then by the other labels. */
  private final Map<Set<String>, Map<Map<String, String>, Alert>> indexes = new HashMap<>();

  EarlierLabels(Collection<Alert> active, RequestBudget budget) {
    this.active = active;
    this.budget = budget;
  }

  /** Takes the unavailable labels from the newest alert that has the same other labels, if any. */
  void restore(Map<String, String> labels, Set<String> unavailable) {
    if (unavailable.isEmpty()) {
      return;
    }
    Alert same =
        indexes.computeIfAbsent(unavailable, this::index).get(without(labels, unavailable));
    if (same != null) {
      labels.clear();
      labels.putAll(same.labels());
    }
  }

  private Map<Map<String, String>, Alert> index(Set<String> unavailable) {
    Map<Map<String, String>, Alert> index = new HashMap<>();
    for (Alert each : active) {
      budget.checkDeadline();
      budget.charge(RuleGroup.PAIR_BYTES * (each.labels().size() + 1L));
      index.merge(
          without(each.labels(), unavailable),
          each,
          (one, other) -> one.activeMs() >= other.activeMs() ? one : other);
    }
    return index;
  }

  private static Map<String, String> without(Map<String, String> labels, Set<String> names) {
    Map<String, String> rest = new HashMap<>(labels);
    rest.keySet().removeAll(names);
    return rest;
  }
}
