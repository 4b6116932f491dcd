package io.rafttsdb.node.rules;

import io.rafttsdb.node.config.RuleSettings;
import io.rafttsdb.node.monitor.Deadline.RequestTimedOut;
import io.rafttsdb.node.monitor.MemoryPool.MemoryRefused;
import io.rafttsdb.node.monitor.ScopedBudget;
import io.rafttsdb.node.rules.Rule.RuleFailure;
import io.rafttsdb.node.template.Template;
import io.rafttsdb.node.template.Template.AlertValues;
import io.rafttsdb.node.template.Template.TemplateError;
import io.rafttsdb.promql.value.Value.Element;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.Transaction.KeyValue;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Advances the alerts of one rule from one slot to the next, as Prometheus does. For one use, on
 * one thread.
 */
final class AlertingRule {

  /** The objects of an alert, and the copies of its fixed fields on their way into the log. */
  private static final int ALERT_BYTES = 1400;

  /** A character in its string, and its copies on their way into the log. */
  private static final int CHARACTER_BYTES = 2 + EntrySize.COPIES;

  /**
   * What the rule is evaluated with.
   *
   * @param since gives the activation time of a new alert, by its labels
   * @param lengthMax limit on the stored length of the rule's active alerts
   * @param budget stays charged with the alerts that are returned
   * @param halveTimeLeft shortens the budget's deadline until its result is run
   */
  record Context(
      RuleSettings settings,
      long slotMs,
      TemplateQueries queries,
      ToLongFunction<SortedMap<String, String>> since,
      long lengthMax,
      RequestBudget budget,
      Supplier<Runnable> halveTimeLeft) {}

  /** A label or annotation of the rule, with its template parsed. */
  private record Field(String name, Cost cost, Function<AlertValues, String> text) {}

  /** Cheap annotations are expanded first, so that a slow query does not spoil them too. */
  private enum Cost {
    CONSTANT,
    TEMPLATE,
    QUERY;

    static Cost of(String text) {
      int action = text.indexOf("{{");
      if (action < 0) {
        return CONSTANT;
      }
      return text.indexOf("query", action) < 0 ? TEMPLATE : QUERY;
    }
  }

  /** A result with its alert's labels, and the annotations expanded so far. */
  private record Draft(
      Element element,
      SortedMap<String, String> labels,
      SortedMap<String, String> annotations,
      long sinceMs) {}

  private final RuleGroup group;
  private final Rule rule;
  private final String id;
  private final Context context;

  /** The stored length of the active alerts built so far. */
  private long length;

  /** {@code id} is the rule's in {@link RuleGroup#ruleIds}. */
  AlertingRule(RuleGroup group, Rule rule, String id, Context context) {
    this.group = group;
    this.rule = rule;
    this.id = id;
    this.context = context;
  }

  /**
   * The rule's alerts at this slot.
   *
   * @param before its alerts at the previous slot
   * @param found the result of its expression
   */
  List<Alert> next(List<Alert> before, List<Element> found) throws RuleFailure {
    checkLimit(found.size()); // each result is an active alert
    Map<SortedMap<String, String>, Alert> present = pending(found);
    List<Alert> next = new ArrayList<>();
    for (Alert each : before) {
      Alert same = each.isActive() ? present.remove(each.labels()) : null;
      Alert now =
          same == null
              ? each.ends(context.slotMs, rule.keepFiringForMs())
              : each.holds(same, context.slotMs, rule.forMs());
      if (same == null && now != null && now.isActive()) {
        now = keptIfItFits(now);
      }
      if (now != null && (now.isActive() || !present.containsKey(now.labels()))) {
        next.add(now);
      }
    }
    for (Alert each : present.values()) {
      next.add(each.holds(each, context.slotMs, rule.forMs()));
    }
    checkLimit(next.stream().filter(Alert::isActive).count());
    return next;
  }

  /** Failing instead would keep the alert firing for ever, since a failed rule stores no times. */
  private @Nullable Alert keptIfItFits(Alert keptFiring) {
    if (length + keptFiring.storedLength() > context.lengthMax) {
      return keptFiring.ends(context.slotMs, 0);
    }
    length += keptFiring.storedLength();
    return keptFiring;
  }

  private void checkLimit(long active) throws RuleFailure {
    if (group.limit() > 0 && active > group.limit()) {
      throw new RuleFailure("exceeded limit of " + group.limit() + " with " + active + " alerts");
    }
  }

  private void checkLength(long storedLength) throws RuleFailure {
    if (storedLength > context.lengthMax) {
      throw new RuleFailure(
          ("the alerts of the group exceed the limit of " + KeyValue.VALUE_LENGTH_MAX)
              + " characters: aggregate the expression, shorten the annotations, or split the"
              + " group");
    }
  }

  /** The alerts that the results are if they are new, by their labels. */
  private Map<SortedMap<String, String>, Alert> pending(List<Element> found) throws RuleFailure {
    Map<SortedMap<String, String>, Alert> pending = new LinkedHashMap<>();
    if (found.isEmpty()) {
      return pending;
    }
    try (ScopedBudget templates = new ScopedBudget(context.budget)) {
      List<Field> labels = fields(group.labels(), templates);
      labels.addAll(fields(rule.labels(), templates));
      List<Field> annotations = fields(rule.annotations(), templates);
      List<Field> constants = only(Cost.CONSTANT, annotations);
      Map<SortedMap<String, String>, Draft> drafts = new LinkedHashMap<>();
      for (Element each : found) {
        context.budget.checkDeadline();
        context.queries.nextAlert();
        Draft draft = draft(each, labels, constants, annotations.size());
        length += alert(draft).storedLength();
        checkLength(length);
        if (drafts.put(draft.labels, draft) != null) {
          throw new RuleFailure(
              "vector contains metrics with the same labelset after applying alert labels");
        }
      }
      Runnable restoreDeadline = context.halveTimeLeft.get();
      try {
        annotate(drafts.values(), only(Cost.TEMPLATE, annotations));
        annotate(drafts.values(), only(Cost.QUERY, annotations));
      } finally {
        restoreDeadline.run();
      }
      drafts.forEach((key, draft) -> pending.put(key, alert(draft)));
    }
    return pending;
  }

  private static List<Field> only(Cost cost, List<Field> fields) {
    return fields.stream().filter(each -> each.cost == cost).toList();
  }

  private Draft draft(
      Element element, List<Field> labelFields, List<Field> constants, int annotationCount)
      throws RuleFailure {
    long pairs = (long) element.labels().count() + labelFields.size() + annotationCount;
    long characters = (long) id.length() + element.labels().canonical().length;
    context.budget.charge(
        ALERT_BYTES + RuleGroup.PAIR_BYTES * pairs + CHARACTER_BYTES * characters);
    AlertValues values = values(element);
    NavigableMap<String, String> labels = new TreeMap<>(values.labels());
    labels.remove(Labels.METRIC_NAME);
    expand(labelFields, field -> field.text.apply(values), labels);
    labels.values().removeIf(String::isEmpty);
    labels.put(Alert.NAME, rule.name());
    SortedMap<String, String> annotations = new TreeMap<>();
    expand(constants, field -> field.text.apply(values), annotations);
    return new Draft(element, labels, annotations, context.since.applyAsLong(labels));
  }

  private AlertValues values(Element element) {
    return new AlertValues(
        Alert.texts(element.labels()),
        context.settings.externalLabels(),
        context.settings.externalUrl(),
        element.histogram() == null ? element.value() : element.histogram().toString(),
        context.slotMs,
        context.queries,
        context.budget);
  }

  private Alert alert(Draft draft) {
    return Alert.pending(id, draft.labels, draft.annotations, draft.element.value(), draft.sinceMs);
  }

  private void annotate(Collection<Draft> drafts, List<Field> fields) throws RuleFailure {
    if (fields.isEmpty()) {
      return;
    }
    for (Draft draft : drafts) {
      context.queries.nextAlert();
      AlertValues values = values(draft.element);
      long lengthBefore = alert(draft).storedLength();
      expand(fields, field -> annotation(field, values), draft.annotations);
      length += alert(draft).storedLength() - lengthBefore;
      checkLength(length);
    }
  }

  /** An annotation that lacks time or memory shows that as its text, and the alerts still fire. */
  private static String annotation(Field field, AlertValues values) {
    try {
      return field.text.apply(values);
    } catch (RequestTimedOut e) {
      return shown("timed out (--query.timeout)");
    } catch (MemoryRefused e) {
      return shown(e.getMessage());
    }
  }

  /** Checks the length after each field, since a single alert may have thousands of long ones. */
  private void expand(List<Field> fields, Function<Field, String> textOf, Map<String, String> into)
      throws RuleFailure {
    long characters = 0;
    for (Field field : fields) {
      String text = textOf.apply(field);
      characters += text.length();
      checkLength(length + characters);
      context.budget.charge((long) CHARACTER_BYTES * (field.name.length() + text.length()));
      into.put(field.name, text);
    }
  }

  private static List<Field> fields(Map<String, String> texts, RequestBudget budget) {
    List<Field> fields = new ArrayList<>();
    texts.forEach((name, text) -> {
      budget.checkDeadline();
      budget.charge(RuleGroup.PAIR_BYTES + Template.parsedBytes(text));
      fields.add(new Field(name, Cost.of(text), expander(text)));
    });
    return fields;
  }

  private static Function<AlertValues, String> expander(String text) {
    if (!text.contains("{{")) {
      return _ -> text;
    }
    try {
      Template template = Template.parse(text);
      return values -> {
        try {
          return template.expand(values);
        } catch (TemplateError e) {
          return shown(e.getMessage());
        }
      };
    } catch (TemplateError e) {
      return _ -> shown(e.getMessage());
    }
  }

  /** An alert with a wrong text is better than none. */
  private static String shown(@Nullable String error) {
    return "<error expanding template: " + error + ">";
  }
}
