package io.rafttsdb.node.rules;

import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.rules.state.Alert;
import io.rafttsdb.storage.model.RequestBudget;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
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

  /** Alerts that differ only in labels whose values are not known. */
  private static final class Candidates {
    /** In the order of {@link #BY_RECENCY}. */
    final List<Alert> alerts = new ArrayList<>();

    /** Those that began up to this time are held. */
    long heldUpToMs = Long.MIN_VALUE;

    /** Whether those that only keep firing are held too. */
    boolean holdsKept;

    /** How many more results may be theirs than there are alerts whose condition last held. */
    int extraResults;

    boolean holds(Alert alert) {
      return alert.activeMs() <= heldUpToMs && (holdsKept || alert.keptMs() == 0);
    }
  }

  /** The names of a result's unavailable labels, and of an alert's labels with an error. */
  private record Unknown(Set<String> unavailable, Set<String> withError) {}

  private final RequestBudget budget;

  /** The active alerts, by the names of their labels with an error. */
  private final Map<Set<String>, List<Alert>> active = new LinkedHashMap<>();

  /** By the names of the labels with an error; then by all labels, with the errors cut off. */
  private final Map<Set<String>, Map<Map<String, String>, Alert>> provisional = new HashMap<>();

  /** The inner key is the labels whose values are known. */
  private final Map<Unknown, Map<Map<String, String>, Candidates>> candidates = new HashMap<>();

  private final IdentityHashMap<Alert, List<Candidates>> candidatesWith = new IdentityHashMap<>();
  private final Set<Alert> replaced = Collections.newSetFromMap(new IdentityHashMap<>());

  EarlierLabels(Collection<Alert> alerts, RequestBudget budget) {
    this.budget = budget;
    active.put(Set.of(), new ArrayList<>()); // first, so that alerts without errors are preferred
    for (Alert each : alerts) {
      Set<String> names = namesWithError(each);
      active.computeIfAbsent(names, _ -> new ArrayList<>()).add(each);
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
    // An alert that began after the result's provisional one is another result's.
    long heldUpToMs = same == null ? Long.MAX_VALUE : same.activeMs();
    for (Set<String> withError : active.keySet()) {
      Unknown unknown = new Unknown(unavailable, withError);
      Candidates possible =
          withError.equals(unavailable)
              ? null
              : candidates.computeIfAbsent(unknown, this::index).get(without(labels, unknown));
      if (possible != null) {
        boolean canTell =
            Collections.disjoint(unavailable, series.keySet())
                && Collections.disjoint(withError, series.keySet());
        possible.heldUpToMs = Math.max(possible.heldUpToMs, heldUpToMs);
        possible.holdsKept |= !canTell;
        possible.extraResults++;
        if (same == null && canTell) {
          same = possible.alerts.getLast();
        }
      }
    }
    if (same != null) {
      labels.clear();
      labels.putAll(same.labels());
    }
  }

  /**
   * What a result gets from its provisional alerts.
   *
   * @param sinceMs when the oldest of them began, or the largest time if there is none
   * @param isFirst whether it gets the room of one too; many results may have shared an alert
   */
  record TakeOver(long sinceMs, boolean isFirst) {}

  /** Ends the provisional alerts of a result that has other labels now. */
  TakeOver takeOver(Map<String, String> labels, Map<String, String> series) {
    boolean isFirst = false;
    long sinceMs = Long.MAX_VALUE;
    for (var each : provisional.entrySet()) {
      Alert earlier = each.getValue().get(withValuesOf(labels, each.getKey(), series));
      if (earlier != null && !earlier.labels().equals(labels)) {
        isFirst |= replaced.add(earlier);
        sinceMs = Math.min(sinceMs, earlier.activeMs());
      }
    }
    return new TakeOver(sinceMs, isFirst);
  }

  /** Call after the last {@link #restore}: the alert has its result, and accounts for no other. */
  void found(Alert alert) {
    if (alert.keptMs() == 0) {
      candidatesWith.getOrDefault(alert, List.of()).forEach(each -> each.extraResults++);
    }
  }

  /** Whether a result with an unavailable label may belong to the alert. */
  boolean isHeld(Alert alert) {
    return candidatesWith.getOrDefault(alert, List.of()).stream()
        .anyMatch(each -> each.holds(alert));
  }

  /** Whether an alert is held for a result that no alert whose condition last held accounts for. */
  boolean mayHaveReturned(Alert alert) {
    return candidatesWith.getOrDefault(alert, List.of()).stream()
        .anyMatch(each -> each.holds(alert) && each.extraResults > 0);
  }

  boolean isReplaced(Alert alert) {
    return replaced.contains(alert);
  }

  private Map<Map<String, String>, Candidates> index(Unknown unknown) {
    Map<Map<String, String>, Candidates> index = new HashMap<>();
    for (Alert each : active.getOrDefault(unknown.withError, List.of())) {
      charge(each);
      Candidates alike =
          index.computeIfAbsent(without(each.labels(), unknown), _ -> new Candidates());
      alike.alerts.add(each);
      alike.extraResults -= each.keptMs() == 0 ? 1 : 0;
      candidatesWith.computeIfAbsent(each, _ -> new ArrayList<>()).add(alike);
    }
    index.values().forEach(alike -> alike.alerts.sort(BY_RECENCY));
    return index;
  }

  private void charge(Alert indexed) {
    budget.checkDeadline();
    budget.charge(RuleGroup.PAIR_BYTES * (indexed.labels().size() + 4L));
  }

  private static Map<String, String> without(Map<String, String> labels, Unknown unknown) {
    Map<String, String> rest = new HashMap<>(labels);
    rest.keySet().removeAll(unknown.unavailable);
    rest.keySet().removeAll(unknown.withError);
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
