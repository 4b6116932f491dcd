package io.rafttsdb.node.rules;

import io.rafttsdb.node.rules.file.Rule;
import io.rafttsdb.node.rules.state.RuleStore;
import io.rafttsdb.node.rules.state.RuleStore.StoredGroup;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the recorded metrics that alerts depend on, directly or through other recording rules. It
 * goes by the words of the expressions, and in doubt takes a metric in. Thread-safe.
 */
final class AlertInputs {

  private static final Pattern WORD = Pattern.compile("[a-zA-Z0-9_:]+");

  /** A selector without a plain metric name may read any metric. */
  private static final Pattern ANY_METRIC =
      Pattern.compile("__name__|(^|[^a-zA-Z0-9_:\\s]|(?i:\\b(and|or|unless|bool)))\\s{0,99}\\{");

  /** What has been found out since the rules last changed. */
  private static final class Known {
    final List<StoredGroup> groups;
    final Map<String, Set<String>> byOwner = new ConcurrentHashMap<>();
    volatile @Nullable Set<String> ofAll;

    Known(List<StoredGroup> groups) {
      this.groups = groups;
    }
  }

  private final RuleStore store;
  private Known known = new Known(List.of()); // guarded by this

  AlertInputs(RuleStore store) {
    this.store = store;
  }

  @SuppressWarnings("ReferenceEquality") // the store keeps the list for as long as it is unchanged
  private synchronized Known present() {
    List<StoredGroup> groups = store.appliedOfAll();
    if (known.groups != groups) {
      known = new Known(groups);
    }
    return known;
  }

  /** The metrics that a tenant's alerts need, or the operator's, whoever records them. */
  Set<String> readBy(String tenant) {
    return present()
        .byOwner
        .computeIfAbsent(
            tenant,
            _ -> {
              List<Rule> own = new ArrayList<>();
              List<Rule> others = new ArrayList<>();
              for (StoredGroup each : store.overlapping(tenant)) {
                (each.tenant().equals(tenant) ? own : others).addAll(each.group().rules());
              }
              return find(own, others);
            });
  }

  /** Which of the metrics that a tenant records, or the operator, any alert needs. */
  Predicate<String> recordedBy(String tenant) {
    if (!tenant.isEmpty()) {
      Predicate<String> isOwn = readBy(tenant)::contains;
      return isOwn.or(readBy("")::contains);
    }
    Known present = present();
    Set<String> all = present.ofAll;
    if (all == null) {
      all =
          present.groups.stream()
              .map(StoredGroup::tenant)
              .distinct()
              .flatMap(owner -> readBy(owner).stream())
              .collect(Collectors.toSet());
      present.ofAll = all;
    }
    return all::contains;
  }

  /** A doubt takes in only the owner's metrics, or one team could spoil everybody's results. */
  static Set<String> find(List<Rule> rules, List<Rule> ofOthers) {
    Map<String, List<Rule>> recording = byMetric(rules);
    Map<String, List<Rule>> foreign = byMetric(ofOthers);
    Set<String> found = new HashSet<>();
    Deque<Rule> readers = new ArrayDeque<>();
    Deque<Rule> foreignReaders = new ArrayDeque<>();
    for (Rule rule : rules) {
      if (rule.isAlert()) {
        readers.add(rule);
      } else if (!WORD.matcher(rule.name()).matches()) {
        found.add(rule.name());
        readers.add(rule);
      }
    }
    Consumer<String> need =
        metric -> {
          if ((recording.containsKey(metric) || foreign.containsKey(metric)) && found.add(metric)) {
            readers.addAll(recording.getOrDefault(metric, List.of()));
            foreignReaders.addAll(foreign.getOrDefault(metric, List.of()));
          }
        };
    boolean isInDoubt = false;
    while (!readers.isEmpty() || !foreignReaders.isEmpty()) {
      boolean isOwn = !readers.isEmpty();
      String expr = (isOwn ? readers : foreignReaders).remove().expr();
      if (isOwn && !isInDoubt && ANY_METRIC.matcher(expr).find()) {
        isInDoubt = true;
        recording.keySet().forEach(need);
      }
      WORD.matcher(expr).results().forEach(word -> need.accept(word.group()));
    }
    return found;
  }

  private static Map<String, List<Rule>> byMetric(List<Rule> rules) {
    return rules.stream()
        .filter(rule -> !rule.isAlert())
        .collect(Collectors.groupingBy(Rule::name));
  }
}
