package io.rafttsdb.jepsen;

import io.rafttsdb.jepsen.Agreement.Known;
import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Printer;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Compares two answers to one question. Where they differ, further questions to Prometheus must
 * show the reason, for each step and series by itself.
 */
final class Comparison {

  private static final Pattern SAME_LABELS = Pattern.compile("with the same labelset");
  private static final Pattern MATCHES = Pattern.compile("multiple matches for labels");
  private static final Pattern DUPLICATES = Pattern.compile("found duplicate series");
  private static final Pattern LABELS =
      Pattern.compile("\\{(\"[^\"]*\"|[^{}\"])*\\}(, \\{(\"[^\"]*\"|[^{}\"])*\\})*");
  private static final Pattern FILTER = Pattern.compile(" ([<>]=?|[!=]=) (?!bool)");
  private static final Pattern FIXED_TIMESTAMP =
      Pattern.compile("(\\btimestamp\\(+[^()]*@ )([\\d.]+) offset (\\d+)s");

  private final Oracle prometheus;
  private final Map<String, String> question;
  private final Set<Known> by = EnumSet.noneOf(Known.class);

  Comparison(Oracle prometheus, Map<String, String> question) {
    this.prometheus = prometheus;
    this.question = new HashMap<>(question);
  }

  Agreement of(ApiAnswer theirs, ApiAnswer ours) {
    boolean isEvaluated = question.containsKey("time") || question.containsKey("step");
    boolean agrees =
        theirs.equals(ours)
            || (isEvaluated ? results(withoutQuirks(theirs), ours) : others(theirs, ours));
    return new Agreement(agrees, by);
  }

  private String query() {
    return question.getOrDefault("query", "");
  }

  private ApiAnswer askInstead(String query) {
    Map<String, String> other = new HashMap<>(question);
    other.put("query", query);
    return prometheus.ask(other);
  }

  private SortedSet<Long> stepsMs() {
    return askInstead("vector(1)").timesMs();
  }

  /** Counts a difference if it is what makes the answers agree. */
  private boolean needs(Known difference, boolean agrees) {
    if (agrees) {
      by.add(difference);
    }
    return agrees;
  }

  /** Syntax trees and lists of series. */
  private boolean others(ApiAnswer theirs, ApiAnswer ours) {
    return theirs.isSuccess()
        && ours.isSuccess()
        && Remarks.agree(0, 0, theirs, ours, by)
        && (theirs.hasDataOf(ours)
            || needs(Known.NEWER_TREE, theirs.hasDataOf(ours.withoutNewerKeys())));
  }

  /** Prometheus's answer to a question of the same meaning that avoids its quirks. */
  private ApiAnswer withoutQuirks(ApiAnswer theirs) {
    ApiAnswer answer = theirs;
    Matcher fixed = FIXED_TIMESTAMP.matcher(query());
    if (fixed.find()) {
      answer =
          askAgain(
              Known.TIMESTAMP_OFFSET, answer, "query", fixed.replaceAll(Comparison::withoutOffset));
    }
    if (question.containsKey("step") && theirs.status() != 400 && subqueryDepth(expr()) > 0) {
      answer =
          askAgain(
              Known.STEPS_OF_SUBQUERY,
              answer,
              "end",
              BigDecimal.valueOf(stepsMs().last(), 3).toPlainString());
    }
    return answer;
  }

  private ApiAnswer askAgain(Known quirk, ApiAnswer before, String parameter, String value) {
    question.put(parameter, value);
    ApiAnswer answer = prometheus.ask(question);
    if (!answer.equals(before)) {
      by.add(quirk);
    }
    return answer;
  }

  /** Of the same length, since remarks name places in the query. */
  private static String withoutOffset(MatchResult match) {
    String text =
        match.group(1) + new BigDecimal(match.group(2)).subtract(new BigDecimal(match.group(3)));
    return Matcher.quoteReplacement(text + " ".repeat(match.group().length() - text.length()));
  }

  private Expr expr() {
    return ChangedInputs.parse(query());
  }

  private static int subqueryDepth(Expr expr) {
    return (expr instanceof Expr.Subquery ? 1 : 0)
        + expr.children().stream().mapToInt(Comparison::subqueryDepth).max().orElse(0);
  }

  private boolean results(ApiAnswer theirs, ApiAnswer ours) {
    if (!ours.isSuccess()) {
      return errors(theirs, ours)
          || needs(Known.MATCHES_COMPARED, ours.has(MATCHES) && failsUnfiltered(ours))
          || needs(
              Known.EQUAL_SERIES,
              refusesEqualSeries(theirs)
                  && stepsMs().stream()
                      .anyMatch(stepMs -> errors(prometheus.ask(query(), stepMs), ours)));
    }
    if (!theirs.isSuccess()) {
      return needs(Known.EQUAL_SERIES, refusesEqualSeries(theirs) && stepsAlone(ours));
    }
    return (theirs.hasDataOf(ours) ? order(theirs, ours) : steps(theirs, ours))
        && (remarksAgree(theirs, ours)
            || needs(
                Known.NEGATED_HISTOGRAM,
                negatesInSubquery(expr(), false) && remarksAgreeForAGauge(theirs, ours))
            || needs(Known.CUSTOM_BUCKETS, theirs.has(ChangedInputs.CUSTOM_BUCKETS)));
  }

  private static boolean negatesInSubquery(Expr expr, boolean isInside) {
    return (isInside && expr instanceof Expr.Unary unary && unary.minus())
        || expr.children().stream()
            .anyMatch(child -> negatesInSubquery(child, isInside || expr instanceof Expr.Subquery));
  }

  private boolean remarksAgreeForAGauge(ApiAnswer theirs, ApiAnswer ours) {
    String kind = "this native histogram metric is not a ";
    return remarksAgree(theirs.withoutWarnings(kind), ours.withoutWarnings(kind));
  }

  private boolean remarksAgree(ApiAnswer theirs, ApiAnswer ours) {
    boolean mayDependOnSteps = question.containsKey("step") && sortsInRange(expr(), true) > 0;
    int sorts = sortsInRange(expr(), mayDependOnSteps && stepsMs().size() > 1);
    return Remarks.agree(subqueryDepth(expr()), sorts, theirs, ours, by);
  }

  private static int sortsInRange(Expr expr, boolean isInRange) {
    boolean sorts = expr instanceof Expr.Call call && call.function().startsWith("sort");
    return (isInRange && sorts ? 1 : 0)
        + expr.children().stream()
            .mapToInt(child -> sortsInRange(child, isInRange || expr instanceof Expr.Subquery))
            .sum();
  }

  private boolean errors(ApiAnswer theirs, ApiAnswer ours) {
    return theirs.isOfType(ours)
        && (theirs.message().equals(ours.message())
            || needs(
                Known.SERIES_IN_ERROR,
                theirs.has(DUPLICATES) && withoutLabels(theirs).equals(withoutLabels(ours))));
  }

  private static String withoutLabels(ApiAnswer error) {
    return LABELS.matcher(error.message()).replaceAll("{}");
  }

  /** Whether Prometheus has the same error once one of the comparisons leaves nothing out. */
  private boolean failsUnfiltered(ApiAnswer ours) {
    return FILTER
        .matcher(query())
        .results()
        .map(filter -> new StringBuilder(query()).insert(filter.end(), "bool ").toString())
        .anyMatch(unfiltered -> errors(askInstead(unfiltered), ours));
  }

  private boolean refusesEqualSeries(ApiAnswer theirs) {
    return theirs.has(SAME_LABELS) && (relabels(expr()) || joinsRenamed(stepsMs()));
  }

  private boolean joinsRenamed(Set<Long> stepsMs) {
    return new ChangedInputs(prometheus).joinsRenamed(expr(), stepsMs);
  }

  private static boolean relabels(Expr expr) {
    return expr instanceof Expr.Unary
        || (expr instanceof Expr.Call call && call.function().startsWith("label_"))
        || expr.children().stream().anyMatch(Comparison::relabels);
  }

  /** Series without a common step are no error in instant queries. */
  private boolean stepsAlone(ApiAnswer ours) {
    SortedSet<Long> stepsMs = stepsMs();
    return stepsMs.containsAll(ours.timesMs())
        && stepsMs.stream()
            .allMatch(stepMs -> {
              ApiAnswer alone = prometheus.ask(query(), stepMs);
              return alone.isSuccess()
                  ? step(alone, ours.at(stepMs), stepMs)
                  : alone.has(SAME_LABELS)
                      && (relabelsInSubquery(expr()) || joinsRenamed(Set.of(stepMs)));
            });
  }

  private static boolean relabelsInSubquery(Expr expr) {
    return expr instanceof Expr.Subquery
        ? relabels(expr)
        : expr.children().stream().anyMatch(Comparison::relabelsInSubquery);
  }

  /** Only a sorted instant vector has an order, and equal values have none. */
  private boolean order(ApiAnswer theirs, ApiAnswer ours) {
    if (question.containsKey("step") || !(expr() instanceof Expr.Call call)) {
      return true;
    }
    return switch (call.function()) {
      case "sort", "sort_desc" -> ApiAnswer.isLike(values(theirs), values(ours));
      case "sort_by_label", "sort_by_label_desc" ->
          ApiAnswer.isLike(theirs.series(), ours.series())
              || needs(Known.MISSING_SORT_LABEL, orderOfThoseWithAllLabels(call, ours));
      default -> true;
    };
  }

  private boolean orderOfThoseWithAllLabels(Expr.Call sort, ApiAnswer ours) {
    List<String> names =
        sort.arguments().stream().skip(1).map(name -> ((Expr.StringLiteral) name).value()).toList();
    ApiAnswer complete = ours.where(labels -> labels.keySet().containsAll(names));
    StringBuilder query = new StringBuilder(sort.function());
    query.append("((").append(Printer.print(sort.arguments().getFirst())).append(')');
    names.forEach(name -> query.append(" unless on (" + name + ") vector(1)"));
    names.forEach(name -> query.append(", \"" + name + '"'));
    return complete.series().size() < ours.series().size()
        && ApiAnswer.isLike(askInstead(query + ")").series(), complete.series());
  }

  private boolean steps(ApiAnswer theirs, ApiAnswer ours) {
    SortedSet<Long> timesMs = theirs.timesMs();
    timesMs.addAll(ours.timesMs());
    timesMs.removeIf(timeMs -> theirs.at(timeMs).hasDataOf(ours.at(timeMs)));
    // If no step differs, the form of the answer does.
    return !timesMs.isEmpty()
        && timesMs.stream().allMatch(timeMs -> step(theirs.at(timeMs), ours.at(timeMs), timeMs));
  }

  private boolean step(ApiAnswer theirs, ApiAnswer ours, long timeMs) {
    Set<Map<?, ?>> unexcused = labels(theirs, ours);
    return vectors(theirs, ours, timeMs)
        || new ChangedInputs(prometheus)
            .find(expr(), timeMs)
            .anyMatch(change ->
                needs(change.reason(), unexcused.removeIf(change::reaches))
                    && vectors(
                        theirs.where(unexcused::contains),
                        ours.where(unexcused::contains),
                        timeMs));
  }

  private static Set<Map<?, ?>> labels(ApiAnswer theirs, ApiAnswer ours) {
    Set<Map<?, ?>> labels = new HashSet<>();
    Stream.concat(theirs.series().stream(), ours.series().stream())
        .forEach(series -> labels.add(ApiAnswer.labels(series)));
    return labels;
  }

  private boolean vectors(ApiAnswer theirs, ApiAnswer ours, long timeMs) {
    return theirs.hasDataOf(ours)
        || needs(Known.EMPTY_BUCKETS, theirs.withoutNanBucketsMissingFrom(ours).hasDataOf(ours))
        || (expr() instanceof Expr.Aggregation outermost
            && aggregates(outermost, theirs, ours, timeMs));
  }

  private boolean aggregates(
      Expr.Aggregation outermost, ApiAnswer theirs, ApiAnswer ours, long timeMs) {
    return switch (outermost.op()) {
      case TOPK, BOTTOMK ->
          needs(
              Known.CHOICE,
              groups(outermost, theirs, ours, Comparison::sortedValues)
                  && isChosenFrom(outermost.operand(), ours, timeMs));
      case LIMITK ->
          needs(
              Known.CHOICE,
              groups(outermost, theirs, ours, group -> group.series().size())
                  && isChosenFrom(outermost.operand(), ours, timeMs));
      case COUNT_VALUES -> needs(Known.DIGITS_IN_LABELS, counts(theirs).equals(counts(ours)));
      default -> false;
    };
  }

  private static boolean groups(
      Expr.Aggregation choice,
      ApiAnswer theirs,
      ApiAnswer ours,
      Function<ApiAnswer, Object> compared) {
    return labels(theirs, ours).stream()
        .map(labels -> ChangedInputs.inherited(choice, labels))
        .distinct()
        .allMatch(group ->
            ApiAnswer.isLike(
                compared.apply(ChangedInputs.inGroup(choice, group, theirs)),
                compared.apply(ChangedInputs.inGroup(choice, group, ours))));
  }

  private boolean isChosenFrom(Expr operand, ApiAnswer ours, long timeMs) {
    String query = Printer.print(operand);
    ApiAnswer all = askInstead(query);
    List<Map<?, ?>> left =
        new ArrayList<>(
            (all.isSuccess() ? all.at(timeMs) : prometheus.ask(query, timeMs))
                .withoutNanBucketsMissingFrom(ours)
                .series());
    return ours.series().stream()
        .allMatch(chosen -> left.removeIf(each -> ApiAnswer.isLike(each, chosen)));
  }

  private static List<Object> values(ApiAnswer vector) {
    return vector.series().stream()
        .<Object>map(series -> ApiAnswer.points(series).getFirst().get(1))
        .toList();
  }

  private static List<String> sortedValues(ApiAnswer vector) {
    return values(vector).stream().map(ApiAnswer::number).sorted().map(String::valueOf).toList();
  }

  /** How often each value was counted, where all but equal ones are one. */
  private static Map<Map<String, String>, Double> counts(ApiAnswer vector) {
    Map<Map<String, String>, Double> counts = new HashMap<>();
    for (Map<?, ?> series : vector.series()) {
      Map<String, String> labels = new TreeMap<>();
      if (series.get("metric") instanceof Map<?, ?> metric) {
        metric.forEach((name, value) -> labels.put(String.valueOf(name), ApiAnswer.rounded(value)));
      }
      counts.merge(
          labels, ApiAnswer.number(ApiAnswer.points(series).getFirst().get(1)), Double::sum);
    }
    return counts;
  }
}
