package io.rafttsdb.node.rules;

import io.rafttsdb.node.config.RuleSettings;
import io.rafttsdb.node.rules.Rule.RuleFailure;
import io.rafttsdb.node.template.Template;
import io.rafttsdb.node.template.Template.AlertValues;
import io.rafttsdb.node.template.Template.AlertValues.Queries;
import io.rafttsdb.node.template.Template.TemplateError;
import io.rafttsdb.promql.value.Value.Element;
import io.rafttsdb.storage.model.Labels;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

/**
 * Advances the alerts of one rule from one slot to the next, as Prometheus does.
 *
 * @param place the rule's index in its group
 */
record AlertingRule(
    RuleGroup group, int place, RuleSettings settings, Queries queries, long slotMs) {

  /**
   * The rule's alerts at this slot.
   *
   * @param before its alerts at the previous slot
   * @param found the result of its expression
   * @param since gives the activation time of a new alert, by its labels
   */
  List<Alert> next(
      List<Alert> before, List<Element> found, ToLongFunction<SortedMap<String, String>> since)
      throws RuleFailure {
    Rule rule = group.rules().get(place);
    String name = Alert.ruleOf(group, place);
    Map<SortedMap<String, String>, Alert> present = new LinkedHashMap<>();
    for (Element each : found) {
      Alert alert = pending(rule, name, each, since);
      if (present.put(alert.labels(), alert) != null) {
        throw new RuleFailure(
            "vector contains metrics with the same labelset after applying alert labels");
      }
    }
    List<Alert> next = new ArrayList<>();
    for (Alert each : before) {
      Alert same = each.isActive() ? present.remove(each.labels()) : null;
      Alert now =
          same == null
              ? each.ends(slotMs, rule.keepFiringForMs())
              : each.holds(same, slotMs, rule.forMs());
      if (now != null && (now.isActive() || !present.containsKey(now.labels()))) {
        next.add(now);
      }
    }
    for (Alert each : present.values()) {
      next.add(each.holds(each, slotMs, rule.forMs()));
    }
    long active = next.stream().filter(Alert::isActive).count();
    if (group.limit() > 0 && active > group.limit()) {
      throw new RuleFailure("exceeded limit of " + group.limit() + " with " + active + " alerts");
    }
    return next;
  }

  /** The alert that a result is if it is new. */
  private Alert pending(
      Rule rule,
      String ruleName,
      Element element,
      ToLongFunction<SortedMap<String, String>> since) {
    NavigableMap<String, String> ofSeries = Alert.texts(element.labels());
    AlertValues values =
        new AlertValues(
            ofSeries,
            settings.externalLabels(),
            settings.externalUrl(),
            element.histogram() == null ? element.value() : element.histogram().toString(),
            slotMs,
            queries);
    SortedMap<String, String> labels = new TreeMap<>(ofSeries);
    var _ = labels.remove(Labels.METRIC_NAME);
    group.labels().forEach((name, text) -> set(labels, name, expanded(text, values)));
    rule.labels().forEach((name, text) -> set(labels, name, expanded(text, values)));
    labels.put(Alert.NAME, rule.name());
    NavigableMap<String, String> annotations = new TreeMap<>();
    rule.annotations().forEach((name, text) -> annotations.put(name, expanded(text, values)));
    return Alert.pending(ruleName, labels, annotations, element.value(), since.applyAsLong(labels));
  }

  private static void set(SortedMap<String, String> labels, String name, String value) {
    if (value.isEmpty()) {
      labels.remove(name);
    } else {
      labels.put(name, value);
    }
  }

  /** An alert with a wrong text is better than none. */
  private static String expanded(String text, AlertValues values) {
    try {
      return text.contains("{{") ? Template.parse(text).expand(values) : text;
    } catch (TemplateError e) {
      return "<error expanding template: " + e.getMessage() + ">";
    }
  }
}
