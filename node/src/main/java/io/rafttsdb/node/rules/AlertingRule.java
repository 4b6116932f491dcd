package io.rafttsdb.node.rules;

import io.rafttsdb.node.admission.MemoryRefused;
import io.rafttsdb.node.admission.RequestTimedOut;
import io.rafttsdb.node.admission.ScopedBudget;
import io.rafttsdb.node.query.RuleOwner;
import io.rafttsdb.node.rules.TemplateQueries.QueryUnavailable;
import io.rafttsdb.node.rules.file.Rule;
import io.rafttsdb.node.rules.file.Rule.RuleFailure;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.rules.state.Alert;
import io.rafttsdb.node.rules.template.AlertValues;
import io.rafttsdb.node.rules.template.Template;
import io.rafttsdb.node.rules.template.Template.TemplateError;
import io.rafttsdb.node.settings.RuleSettings;
import io.rafttsdb.promql.value.Value.Element;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.Temporality;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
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

  /** The memory of an alert while it is built and stored, for each unit of {@link Alert#size}. */
  private static final int BYTES_PER_SIZE = 3;

  /** The alert that counts omitted ones has no longer label values than this. */
  private static final int SUMMARY_VALUE_LENGTH_MAX = 1 << 10;

  /**
   * What the rule is evaluated with.
   *
   * @param since gives the activation time of a new alert, by its labels
   * @param sizeMax limit on the {@link Alert#size} of the rule's active alerts
   * @param outageMs the end of an outage whose samples are not all there yet; otherwise 0. Samples
   *     may be missing, so alerts that fire or began before it stay even if they are not found.
   * @param budget stays charged with the alerts that are returned
   * @param halveTimeLeft shortens the budget's deadline until its result is run
   */
  record Context(
      RuleSettings settings,
      long slotMs,
      TemplateQueries queries,
      ToLongFunction<SortedMap<String, String>> since,
      long sizeMax,
      long outageMs,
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
  private static final class Draft {
    final Element element;
    final SortedMap<String, String> labels;
    final SortedMap<String, String> annotations = new TreeMap<>();
    final long sinceMs;

    /** Whether the result had no alert at the previous slot, under any labels. */
    final boolean isNew;

    /** As last counted and charged. */
    long size;

    Draft(Element element, SortedMap<String, String> labels, long sinceMs, boolean isNew) {
      this.element = element;
      this.labels = labels;
      this.sinceMs = sinceMs;
      this.isNew = isNew;
    }
  }

  private final RuleOwner owner;
  private final RuleGroup group;
  private final Rule rule;
  private final String id;
  private final Context context;

  /** The active alerts of the previous slot, by their labels. */
  private final Map<SortedMap<String, String>, Alert> known = new HashMap<>();

  /** Those of them whose condition holds, but that have no room any more. */
  private final Set<SortedMap<String, String>> displaced = new HashSet<>();

  /** The labels that all results share. */
  private @Nullable SortedMap<String, String> shared;

  /** The alert that counted omitted ones at the previous slot. */
  private @Nullable Alert earlierSummary;

  /** The size of the active alerts built so far. */
  private long size;

  private int omitted;

  /**
   * Since when results have been omitted. They have no times of their own, so one that gets room
   * takes this, or the pager would fall silent for the whole of "for".
   */
  private long omittedSinceMs = Long.MAX_VALUE;

  /** {@code id} is the rule's in {@link RuleGroup#ruleIds}. */
  AlertingRule(RuleOwner owner, RuleGroup group, Rule rule, String id, Context context) {
    this.owner = owner;
    this.group = group;
    this.rule = rule;
    this.id = id;
    this.context = context;
  }

  /** How many results of {@link #next} found no room. */
  int omitted() {
    return omitted;
  }

  /**
   * The rule's alerts at this slot. If they don't all fit, the oldest, and one that counts the
   * rest.
   *
   * @param before its alerts at the previous slot
   * @param found the result of its expression
   */
  List<Alert> next(List<Alert> before, List<Element> found) throws RuleFailure {
    // Alerts that only keep firing do not count: a failed rule keeps them, and would stay failed.
    if (group.limit() > 0 && found.size() > group.limit()) {
      throw new RuleFailure(
          "exceeded limit of " + group.limit() + " with " + found.size() + " alerts");
    }
    before.stream().filter(Alert::isActive).forEach(each -> known.put(each.labels(), each));
    for (Alert each : known.values()) {
      if (each.labels().containsKey(Alert.OMITTED_LABEL)) {
        omittedSinceMs = Math.min(omittedSinceMs, each.activeMs());
        earlierSummary = earlierSummary == null || each.keptMs() == 0 ? each : earlierSummary;
      }
    }
    try (ScopedBudget indexes = new ScopedBudget(context.budget)) {
      EarlierLabels earlier = new EarlierLabels(known.values(), indexes);
      return advance(before, pending(found, earlier), earlier);
    }
  }

  private List<Alert> advance(
      List<Alert> before, Map<SortedMap<String, String>, Alert> present, EarlierLabels earlier) {
    List<Alert> next = new ArrayList<>();
    for (Alert each : before) {
      Alert same = each.isActive() ? present.remove(each.labels()) : null;
      Alert now = same == null ? notFound(each, earlier) : holds(each, same);
      if (now != null && (now.isActive() || !present.containsKey(now.labels()))) {
        next.add(now);
      }
    }
    for (Alert each : present.values()) {
      next.add(each.holds(each, context.slotMs, rule.forMs()));
    }
    return next;
  }

  /** The alert that counts omitted ones takes the start of an older one that has lost its room. */
  private Alert holds(Alert alert, Alert found) {
    boolean startsEarlier =
        alert.state() == Alert.State.PENDING && found.activeMs() < alert.activeMs();
    return (startsEarlier ? found : alert).holds(found, context.slotMs, rule.forMs());
  }

  /** A displaced alert is dropped, not resolved, since its condition still holds. */
  private @Nullable Alert notFound(Alert alert, EarlierLabels earlier) {
    if (displaced.contains(alert.labels())) {
      return null;
    }
    if (earlier.isReplaced(alert)) {
      return alert.ends(context.slotMs, 0);
    }
    if (isHeld(alert, earlier)) {
      return earlier.mayHaveReturned(alert) ? alert.keptAnew(context.slotMs) : alert;
    }
    Alert now = alert.ends(context.slotMs, rule.keepFiringForMs());
    boolean needsNoRoom = omitted == 0 && alert.equals(earlierSummary); // as during the flood
    if (now == null || !now.isActive() || needsNoRoom) {
      return now;
    }
    if (size + now.size() > context.sizeMax) {
      return now.ends(context.slotMs, 0);
    }
    size += now.size();
    return now;
  }

  private boolean isHeld(Alert alert, EarlierLabels earlier) {
    if (earlier.isHeld(alert)) {
      return true;
    }
    return switch (alert.state()) {
      case FIRING -> context.outageMs != 0;
      case PENDING -> alert.activeMs() < context.outageMs;
      case INACTIVE -> false;
    };
  }

  /** The alerts that the results are if they are new, by their labels. */
  private Map<SortedMap<String, String>, Alert> pending(List<Element> found, EarlierLabels earlier)
      throws RuleFailure {
    Map<SortedMap<String, String>, Alert> pending = new LinkedHashMap<>();
    if (found.isEmpty()) {
      return pending;
    }
    try (ScopedBudget templates = new ScopedBudget(context.budget)) {
      List<Field> labels = fields(group.labels(), templates);
      labels.addAll(fields(rule.labels(), templates));
      List<Field> annotations = fields(rule.annotations(), templates);
      List<Draft> drafts = drafts(found, labels, only(Cost.CONSTANT, annotations), earlier);
      Runnable restoreDeadline = context.halveTimeLeft.get();
      try {
        annotate(drafts, only(Cost.TEMPLATE, annotations));
        annotate(drafts, only(Cost.QUERY, annotations));
      } finally {
        restoreDeadline.run();
      }
      drafts.forEach(draft -> pending.put(draft.labels, alert(draft)));
    }
    if (omitted > 0) {
      Alert summary = summary();
      pending.put(summary.labels(), summary);
    }
    return pending;
  }

  private static List<Field> only(Cost cost, List<Field> fields) {
    return fields.stream().filter(each -> each.cost == cost).toList();
  }

  /** The results that have room without their templated annotations, the oldest first. */
  private List<Draft> drafts(
      List<Element> found, List<Field> labelFields, List<Field> constants, EarlierLabels earlier)
      throws RuleFailure {
    Set<SortedMap<String, String>> taken = new HashSet<>();
    List<Draft> drafts = new ArrayList<>();
    boolean isUncertain = false; // results may seem the same only because a label is unavailable
    for (Element each : found) {
      context.budget.checkDeadline();
      context.queries.nextAlert();
      AlertValues values = values(each);
      NavigableMap<String, String> labels = new TreeMap<>(values.labels());
      if (labels.remove(Labels.METRIC_NAME) != null) {
        // A result without a name has this label only where it is needed to tell two apart.
        labels.remove(Temporality.LABEL, Temporality.DELTA);
      }
      Set<String> unavailable = new HashSet<>();
      boolean isWhole = expand(labelFields, field -> label(field, values, unavailable), labels);
      labels.values().removeIf(String::isEmpty);
      labels.put(Alert.NAME, rule.name());
      claim(labels);
      if (!unavailable.isEmpty()) {
        isUncertain = true;
        earlier.restore(labels, unavailable, values.labels());
        claim(labels); // the tenant's label may be among those
      }
      share(
          earlierSummary == null || unavailable.isEmpty()
              ? labels
              : EarlierLabels.withValuesOf(labels, unavailable, earlierSummary.labels()));
      EarlierLabels.TakeOver takeOver = earlier.takeOver(labels, values.labels());
      Alert same = known.get(labels);
      boolean isNew = same == null && !takeOver.isFirst();
      boolean hasNoRoom = same == null && (!isWhole || (isNew && size > context.sizeMax));
      if (hasNoRoom || (isUncertain && taken.contains(labels))) {
        omitted++;
        long restoredMs = context.since.applyAsLong(labels);
        omittedSinceMs = Math.min(omittedSinceMs, Math.min(takeOver.sinceMs(), restoredMs));
        continue;
      }
      long sinceMs = Math.min(omittedSinceMs, takeOver.sinceMs());
      Draft draft =
          same == null
              ? new Draft(each, labels, Math.min(sinceMs, context.since.applyAsLong(labels)), isNew)
              : new Draft(each, same.labels(), same.activeMs(), isNew);
      if (!taken.add(draft.labels)) {
        throw new RuleFailure(
            "vector contains metrics with the same labelset after applying alert labels");
      }
      constants.forEach(field -> draft.annotations.put(field.name, field.text.apply(values)));
      if (recount(draft)) {
        drafts.add(draft);
      }
    }
    for (Alert each : known.values()) {
      if (taken.contains(each.labels())) {
        earlier.found(each);
      } else if (isHeld(each, earlier)) {
        size += each.size();
      }
    }
    drafts.sort(
        Comparator.comparing((Draft draft) -> draft.isNew)
            .thenComparingLong(draft -> draft.sinceMs));
    omitNewest(drafts);
    return drafts;
  }

  /** Gives an alert the tenant's label, whatever the rule's labels say. */
  private void claim(SortedMap<String, String> labels) {
    if (owner.isTenant() && !owner.tenant().equals(labels.get(owner.settings().label()))) {
      labels.putAll(Alert.texts(owner.claim(Alert.builder(labels).build())));
    }
  }

  private void share(Map<String, String> labels) {
    if (shared == null) {
      shared = new TreeMap<>(labels);
      shared.values().removeIf(value -> value.length() > SUMMARY_VALUE_LENGTH_MAX);
    }
    shared.entrySet().removeIf(each -> !each.getValue().equals(labels.get(each.getKey())));
  }

  /** Charges for what a draft has grown by. Omits it and returns false if it alone is too large. */
  private boolean recount(Draft draft) {
    long grown = alert(draft).size() - draft.size;
    if (draft.size + grown > context.sizeMax) {
      omit(draft);
      return false;
    }
    context.budget.charge(BYTES_PER_SIZE * grown);
    draft.size += grown;
    size += grown;
    return true;
  }

  private void omitNewest(List<Draft> drafts) {
    while (size > context.sizeMax && !drafts.isEmpty()) {
      omit(drafts.removeLast());
    }
  }

  private void omit(Draft draft) {
    size -= draft.size;
    context.budget.release(BYTES_PER_SIZE * draft.size);
    omitted++;
    omittedSinceMs = Math.min(omittedSinceMs, draft.sinceMs);
    if (!draft.isNew) {
      displaced.add(draft.labels);
    }
  }

  /**
   * The alert that counts the omitted ones. It has the labels that all results share, so that it is
   * routed like them, and keeps its time when those change.
   */
  private Alert summary() {
    SortedMap<String, String> labels = shared == null ? new TreeMap<>() : shared;
    labels.put(Alert.NAME, rule.name());
    labels.put(Alert.OMITTED_LABEL, "true");
    claim(labels);
    long sinceMs = Math.min(omittedSinceMs, context.since.applyAsLong(labels));
    SortedMap<String, String> annotations = new TreeMap<>();
    annotations.put("summary", omitted + " more alerts of " + rule.name() + " are active");
    annotations.put(
        "description",
        "They are not sent one by one, because the rule group has no room for them. The rule's expression lists them all.");
    return Alert.pending(id, labels, annotations, omitted, sinceMs);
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

  private void annotate(List<Draft> drafts, List<Field> fields) {
    for (int i = 0; !fields.isEmpty() && i < drafts.size(); i++) {
      Draft draft = drafts.get(i);
      context.queries.nextAlert();
      AlertValues values = values(draft.element);
      boolean _ = expand(fields, field -> annotation(field, values), draft.annotations);
      if (!recount(draft)) {
        drafts.remove(i--);
      }
      omitNewest(drafts);
    }
  }

  /** Adds the label's name to {@code unavailable} if its text is a temporary error. */
  private static String label(Field field, AlertValues values, Set<String> unavailable) {
    unavailable.remove(field.name); // the rule's label replaces the group's
    try {
      return field.text.apply(values);
    } catch (QueryUnavailable e) {
      unavailable.add(field.name);
      return EarlierLabels.valueOf(values.labels().get(field.name), e.getMessage());
    }
  }

  /** An annotation that lacks time or memory shows that as its text, and the alerts still fire. */
  private static String annotation(Field field, AlertValues values) {
    try {
      return field.text.apply(values);
    } catch (RequestTimedOut e) {
      return shown("timed out (--query.timeout)");
    } catch (MemoryRefused | QueryUnavailable e) {
      return shown(e.getMessage());
    }
  }

  /**
   * Stops and returns false once the texts exceed the rule's room, since a single alert may have
   * thousands of long ones.
   */
  private boolean expand(
      List<Field> fields, Function<Field, String> textOf, Map<String, String> into) {
    try (ScopedBudget texts = new ScopedBudget(context.budget)) {
      long characters = 0;
      for (Field field : fields) {
        String text = textOf.apply(field);
        texts.charge(2L * text.length());
        into.put(field.name, text);
        characters += text.length();
        if (characters > context.sizeMax) {
          return false;
        }
      }
      return true;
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
