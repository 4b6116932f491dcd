package io.rafttsdb.node.rules;

import io.rafttsdb.node.rules.file.Rule;
import io.rafttsdb.node.rules.state.RuleStore.StoredGroup;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Finds the recorded metrics that alerts depend on, directly or through other recording rules. It
 * goes by the words of the expressions, and in doubt takes a metric in. Thread-safe.
 */
final class AlertInputs {

  private static final Pattern WORD = Pattern.compile("[a-zA-Z0-9_:]+");

  /** A selector without a plain metric name may read any metric. */
  private static final Pattern ANY_METRIC =
      Pattern.compile("__name__|(^|[^a-zA-Z0-9_:\\s]|(?i:\\b(and|or|unless|bool)))\\s{0,99}\\{");

  private record Known(List<StoredGroup> groups, Set<String> metrics) {}

  private final Map<String, Known> byTenant = new ConcurrentHashMap<>();

  /** {@code groups} are all of the tenant's. */
  Set<String> of(String tenant, List<StoredGroup> groups) {
    Known known = byTenant.get(tenant);
    if (known == null || !known.groups.equals(groups)) {
      known =
          new Known(
              groups,
              find(groups.stream().flatMap(each -> each.group().rules().stream()).toList()));
      byTenant.put(tenant, known);
    }
    return known.metrics;
  }

  /** Forgets all other tenants. */
  void retain(Set<String> tenants) {
    byTenant.keySet().retainAll(tenants);
  }

  static Set<String> find(List<Rule> rules) {
    Map<String, List<Rule>> recording =
        rules.stream().filter(rule -> !rule.isAlert()).collect(Collectors.groupingBy(Rule::name));
    Set<String> found = new HashSet<>();
    Deque<Rule> readers = new ArrayDeque<>();
    for (Rule rule : rules) {
      if (rule.isAlert()) {
        readers.add(rule);
      } else if (!WORD.matcher(rule.name()).matches()) {
        found.add(rule.name());
        readers.add(rule);
      }
    }
    while (!readers.isEmpty()) {
      String expr = readers.remove().expr();
      if (ANY_METRIC.matcher(expr).find()) {
        return Set.copyOf(recording.keySet());
      }
      WORD.matcher(expr)
          .results()
          .forEach(word -> {
            List<Rule> sources = recording.get(word.group());
            if (sources != null && found.add(word.group())) {
              readers.addAll(sources);
            }
          });
    }
    return found;
  }
}
