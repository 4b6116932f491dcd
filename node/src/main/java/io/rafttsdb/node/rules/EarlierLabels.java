package io.rafttsdb.node.rules;

import io.rafttsdb.storage.model.RequestBudget;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Connects results to a rule's active alerts while the query of a label is unavailable, and when it
 * is back. Otherwise the changed label would make another alert, resolve the one that there is, and
 * begin its "for" again. Not thread-safe.
 *
 * <p>An alert that begins meanwhile is <em>provisional</em>: its label has the error, after the
 * series' own value if the label replaces one.
 */
final class EarlierLabels {

  private static final String UNAVAILABLE = "<error expanding template: query unavailable: ";

  /** The best is last: one whose condition held at the previous slot, or else most recently. */
  private static final Comparator<Alert> BY_RECENCY =
      Comparator.comparingLong((Alert each) -> each.keptMs() == 0 ? Long.MAX_VALUE : each.keptMs())
          .thenComparingLong(Alert::activeMs);

  private final Collection<Alert> active;
  private final RequestBudget budget;

  /** By the names that are left out; then by the other labels. */
  private final Map<Set<String>, Map<Map<String, String>, List<Alert>>> candidates =
      new HashMap<>();

  /** By the names of the labels with an error; then by all labels, with the errors cut off. */
  private final Map<Set<String>, Map<Map<String, String>, Alert>> provisional = new HashMap<>();

  private final Set<List<Alert>> heldLists = Collections.newSetFromMap(new IdentityHashMap<>());
  private final Set<Alert> held = Collections.newSetFromMap(new IdentityHashMap<>());
  private final Set<Alert> replaced = Collections.newSetFromMap(new IdentityHashMap<>());

  EarlierLabels(Collection<Alert> active, RequestBudget budget) {
    this.active = active;
    this.budget = budget;
    for (Alert each : active) {
      Set<String> names = namesWithError(each);
      if (!names.isEmpty()) {
        charge(each);
        Map<String, String> key = new HashMap<>(each.labels());
        names.forEach(name -> key.computeIfPresent(name, (_, value) -> ownValue(value)));
        provisional.computeIfAbsent(names, _ -> new HashMap<>()).put(key, each);
      }
    }
  }

  /** The value of a provisional label. */
  static String valueOf(@Nullable String ownValue, @Nullable String error) {
    return (ownValue == null ? "" : ownValue + " ") + UNAVAILABLE + error + ">";
  }

  private static @Nullable String ownValue(String provisionalValue) {
    int error = provisionalValue.indexOf(UNAVAILABLE);
    return error == 0 ? null : provisionalValue.substring(0, error - 1);
  }

  private static Set<String> namesWithError(Alert alert) {
    Set<String> names = new HashSet<>();
    alert
        .labels()
        .forEach((name, value) -> {
          if (value.contains(UNAVAILABLE)) {
            names.add(name);
          }
        });
    return names;
  }

  /**
   * Gives a result the labels of its alert, if that can be told, and holds all alerts that it may
   * belong to. It can't be told if an unavailable label replaces one of the series' own.
   */
  void restore(Map<String, String> labels, Set<String> unavailable, Map<String, String> series) {
    Alert same =
        provisional
            .getOrDefault(unavailable, Map.of())
            .get(withValuesOf(labels, unavailable, series));
    List<Alert> possible =
        candidates
            .computeIfAbsent(unavailable, this::index)
            .getOrDefault(without(labels, unavailable), List.of());
    if (!possible.isEmpty()) {
      if (heldLists.add(possible)) { // many results may have the same candidates
        possible.stream().filter(each -> each.keptMs() == 0).forEach(held::add);
      }
      if (same == null && Collections.disjoint(unavailable, series.keySet())) {
        same = possible.getLast();
      }
    }
    if (same != null) {
      labels.clear();
      labels.putAll(same.labels());
    }
  }

  /**
   * Ends the provisional alerts of a result that has other labels now.
   *
   * @return when the oldest of them began, or the largest time if there is none
   */
  long takeOver(Map<String, String> labels, Map<String, String> series) {
    long sinceMs = Long.MAX_VALUE;
    for (var each : provisional.entrySet()) {
      Alert earlier = each.getValue().get(withValuesOf(labels, each.getKey(), series));
      if (earlier != null && !earlier.labels().equals(labels)) {
        replaced.add(earlier);
        sinceMs = Math.min(sinceMs, earlier.activeMs());
      }
    }
    return sinceMs;
  }

  /** Whether a result with an unavailable label may belong to the alert. */
  boolean isHeld(Alert alert) {
    return held.contains(alert);
  }

  boolean isReplaced(Alert alert) {
    return replaced.contains(alert);
  }

  private Map<Map<String, String>, List<Alert>> index(Set<String> unavailable) {
    Map<Map<String, String>, List<Alert>> index = new HashMap<>();
    for (Alert each : active) {
      if (!namesWithError(each).equals(unavailable)) {
        charge(each);
        index
            .computeIfAbsent(without(each.labels(), unavailable), _ -> new ArrayList<>())
            .add(each);
      }
    }
    index.values().forEach(alike -> alike.sort(BY_RECENCY));
    return index;
  }

  private void charge(Alert indexed) {
    budget.checkDeadline();
    budget.charge(RuleGroup.PAIR_BYTES * (indexed.labels().size() + 2L));
  }

  private static Map<String, String> without(Map<String, String> labels, Set<String> names) {
    Map<String, String> rest = new HashMap<>(labels);
    rest.keySet().removeAll(names);
    return rest;
  }

  /** The labels, with the values that {@code source} has for these names. */
  static Map<String, String> withValuesOf(
      Map<String, String> labels, Set<String> names, Map<String, String> source) {
    Map<String, String> changed = new HashMap<>(labels);
    names.forEach(name -> changed.compute(name, (_, _) -> source.get(name)));
    return changed;
  }
}
