package io.rafttsdb.jepsen;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Whether a node's answer to a query agrees with Prometheus's. Where it differs it must be by one
 * of the {@link Known} differences, and in all that this one leaves it must be the same.
 *
 * @param agrees whether it does
 * @param by the differences that it needed for that
 */
record Agreement(boolean agrees, Set<Known> by) {

  /** Differences with a reason. */
  enum Known {
    /**
     * Of equal values topk and bottomk may take any, and limitk any series: the values at each time
     * must be the same, of limitk their number.
     */
    CHOICE,
    /**
     * count_values makes labels of all digits of numbers, the last of which differ between Go's and
     * Java's logarithms and powers: the counts of all but equal numbers must be the same.
     */
    DIGITS_IN_LABELS,
    /** Which of several duplicate series an error names depends on the order of the series. */
    SERIES_IN_ERROR,
    /** In timestamp(), Prometheus ignores the offset beside a fixed time for the lookback. */
    TIMESTAMP_OFFSET,
    /**
     * Of the values that an operator can't take Prometheus tells the last pair of each step, a node
     * all.
     */
    INCOMPATIBLE_VALUES,
    /**
     * A bucket that was never filled has no number here; in Prometheus, where chunks hold it, it
     * has 0, of which a calculation with NaN or Inf makes NaN.
     */
    EMPTY_BUCKETS,
    /** Of one remark on several places Prometheus tells one place, a node all. */
    PLACES_OF_REMARK,
    /** In a range Prometheus names a classic histogram at the first step, and no more after it. */
    NAME_OF_HISTOGRAM,
    /** A number in a remark has Go's or Java's last digits. */
    DIGITS_IN_REMARK,
    /** Prometheus 3.5 forgets where a subquery stands and says 1:1. */
    PLACE_OF_SUBQUERY,
    /**
     * Prometheus evaluates a subquery up to the end of the query, a node up to the last step: what
     * is said of the steps between them is of no result.
     */
    STEPS_OF_SUBQUERY,
    /** Prometheus 3.5 mixes up the buckets of histograms at times: asked again it is right. */
    UNSTABLE,
    // What Prometheus changed between 3.5, which is asked here, and 3.14, which a node follows.
    /** Syntax trees have more keys. */
    NEWER_TREE,
    /** Remarks on histograms name no metric, but tell more of it; and sorting a range has one. */
    NEWER_REMARKS,
    /** Native histograms with other custom buckets are added, where they were left out. */
    CUSTOM_BUCKETS,
    /** The first bucket of a fraction begins at 0, and not at -Inf. */
    FIRST_BUCKET,
    /** The rate of a native histogram is not stretched beyond where it was empty. */
    HISTOGRAM_RATE,
    /** Series that become equal are one, where they were an error without a common step. */
    EQUAL_SERIES,
    /** Two that match one are an error even if a comparison leaves one of them out. */
    MATCHES_COMPARED,
    /** A median of distances is NaN where any sample is. */
    MEDIAN_OF_NAN,
    /**
     * Of more than ten remarks each program sends ten of its choice, and how many more there are.
     */
    MANY_REMARKS
  }

  private static final Pattern SAME_LABELS = Pattern.compile("with the same labelset");
  private static final Pattern MATCHES = Pattern.compile("many-to-one matching must be explicit");
  private static final Pattern CHOICE = Pattern.compile("^(topk|bottomk|limitk)\\b.*");
  private static final Pattern LABELS =
      Pattern.compile("\\{(\"[^\"]*\"|[^{}\"])*\\}(, \\{(\"[^\"]*\"|[^{}\"])*\\})*");
  private static final Pattern PLACE = Pattern.compile(" \\(\\d+:\\d+\\)$");
  private static final Pattern SUBQUERY = Pattern.compile("\\[[^\\]\"]*:");
  private static final Pattern INCOMPATIBLE =
      Pattern.compile("incompatible (sample types|bucket layout) encountered for binary operator");
  private static final Pattern MONOTONICITY =
      Pattern.compile("(fixed for monotonicity .*) for metric name \"[^\"]*\"");
  private static final Pattern NUMBER = Pattern.compile("-?\\d+(\\.\\d+)?(e[-+]?\\d+)?");
  private static final int REMARKS_MAX = 10;
  private static final int DIGITS = 9;

  private static final Pattern OF_CUSTOM_BUCKETS = Pattern.compile("incompatible (custom|bucket)");
  private static final Pattern FRACTION = Pattern.compile("\\bhistogram_fraction\\(");
  private static final Pattern RATE = Pattern.compile("\\b(rate|increase)\\(");
  private static final Pattern FIXED_TIMESTAMP =
      Pattern.compile("\\btimestamp\\(+[^()]*(@ [\\w.]+(\\(\\))? offset|offset \\S+ @)");
  private static final Pattern MEDIAN = Pattern.compile("\\bmad_over_time\\(");
  private static final Pattern RELABELING = Pattern.compile("\\blabel_(replace|join)\\(|-[({a-z]");
  private static final Pattern COMPARISON = Pattern.compile("[<>=]=?|!=");
  private static final Pattern NAME =
      Pattern.compile(
          "((?:malformed value of|NaN observations|for monotonicity|mix of classic and native).*?)"
              + "( for metric name \"[^\"]*\"|, from buckets .*?Z to [^ ]*Z)");

  static Agreement of(String query, ApiAnswer theirs, ApiAnswer ours) {
    Agreement agreement = alike(query, theirs, ours);
    if (agreement.agrees) {
      return agreement;
    }
    Optional<Known> change =
        Arrays.stream(Known.values()).filter(each -> isBy(each, query, theirs, ours)).findFirst();
    return change.isPresent() ? new Agreement(true, EnumSet.of(change.get())) : agreement;
  }

  /** Whether answers may differ by a change of the language, which then is all that is known. */
  private static boolean isBy(Known change, String query, ApiAnswer theirs, ApiAnswer ours) {
    return switch (change) {
      case CUSTOM_BUCKETS -> theirs.has(OF_CUSTOM_BUCKETS);
      case FIRST_BUCKET -> FRACTION.matcher(query).find() && ours.isSuccess();
      case HISTOGRAM_RATE ->
          RATE.matcher(query).find() && query.matches(".*\\b(nh|nc|ng|mix|hist|chunked_\\w+)\\b.*");
      case EQUAL_SERIES -> theirs.has(SAME_LABELS) && RELABELING.matcher(query).find();
      case MATCHES_COMPARED -> ours.has(MATCHES) && COMPARISON.matcher(query).find();
      case TIMESTAMP_OFFSET -> FIXED_TIMESTAMP.matcher(query).find() && ours.isSuccess();
      case MEDIAN_OF_NAN -> MEDIAN.matcher(query).find() && ours.isSuccess();
      default -> false;
    };
  }

  private static Agreement alike(String query, ApiAnswer theirs, ApiAnswer ours) {
    Set<Known> by = EnumSet.noneOf(Known.class);
    boolean agrees =
        theirs.isOfType(ours)
            && (theirs.isSuccess()
                ? data(query, theirs, ours, by)
                    && remarks("warnings", query, theirs, ours, by)
                    && remarks("infos", query, theirs, ours, by)
                : errors(theirs, ours, by));
    return new Agreement(agrees, by);
  }

  private static boolean errors(ApiAnswer theirs, ApiAnswer ours, Set<Known> by) {
    if (theirs.message().equals(ours.message())) {
      return true;
    }
    by.add(Known.SERIES_IN_ERROR);
    return withoutLabels(theirs.message()).equals(withoutLabels(ours.message()));
  }

  private static String withoutLabels(String text) {
    return LABELS.matcher(text).replaceAll("{}");
  }

  private static boolean remarks(
      String kind, String query, ApiAnswer theirs, ApiAnswer ours, Set<Known> by) {
    if (theirs.remarks(kind).equals(ours.remarks(kind))) {
      return true;
    }
    Set<String> expected = withoutNews(theirs.remarks(kind));
    Set<String> actual = withoutNews(ours.remarks(kind));
    if (expected.equals(actual)) {
      by.add(Known.NEWER_REMARKS);
      return true;
    }
    if (expected.size() > REMARKS_MAX && actual.size() > REMARKS_MAX) {
      by.add(Known.MANY_REMARKS);
      if (SUBQUERY.matcher(query).find()) {
        by.add(Known.STEPS_OF_SUBQUERY);
        return true;
      }
      return counts(expected).equals(counts(actual));
    }
    if (rounded(expected).equals(rounded(actual))) {
      by.add(Known.DIGITS_IN_REMARK);
      return true;
    }
    if (actual.containsAll(expected) && withoutPlaces(expected).equals(withoutPlaces(actual))) {
      by.add(Known.PLACES_OF_REMARK);
      return true;
    }
    if (expected.containsAll(actual) && withoutNames(expected).equals(withoutNames(actual))) {
      by.add(Known.NAME_OF_HISTOGRAM);
      return true;
    }
    if (SUBQUERY.matcher(query).find()) {
      expected = withoutPlaces(expected);
      actual = withoutPlaces(actual);
      by.add(Known.PLACE_OF_SUBQUERY);
      if (expected.size() > REMARKS_MAX || expected.containsAll(actual)) {
        by.add(Known.STEPS_OF_SUBQUERY);
        return true;
      }
    }
    if (!actual.equals(expected)) {
      by.add(Known.INCOMPATIBLE_VALUES);
      actual = new TreeSet<>(actual);
      Set<String> wanted = expected;
      actual.removeIf(text -> INCOMPATIBLE.matcher(text).find() && !wanted.contains(text));
    }
    return expected.equals(actual);
  }

  private static Set<String> withoutNews(Set<String> remarks) {
    return remarks.stream()
        .filter(text -> !text.contains("sort is ineffective"))
        .map(text -> NAME.matcher(text).replaceFirst("$1"))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private static Set<String> rounded(Set<String> remarks) {
    return remarks.stream().map(Agreement::rounded).collect(Collectors.toSet());
  }

  /** What stands for the remarks that are left out. */
  private static Set<String> counts(Set<String> remarks) {
    return remarks.stream().filter(text -> text.contains("omitted")).collect(Collectors.toSet());
  }

  private static Set<String> withoutNames(Set<String> remarks) {
    return remarks.stream()
        .map(text -> MONOTONICITY.matcher(text).replaceFirst("$1"))
        .collect(Collectors.toSet());
  }

  private static Set<String> withoutPlaces(Set<String> remarks) {
    return remarks.stream()
        .map(text -> PLACE.matcher(text).replaceFirst(""))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private static boolean data(String query, ApiAnswer theirs, ApiAnswer ours, Set<Known> by) {
    if (theirs.hasDataOf(ours)) {
      return true;
    }
    if (theirs.hasDataOf(ours.withoutNewerKeys())) {
      by.add(Known.NEWER_TREE);
      return true;
    }
    if (theirs.withoutNanBuckets().hasDataOf(ours.withoutNanBuckets())) {
      by.add(Known.EMPTY_BUCKETS);
      return true;
    }
    if (CHOICE.matcher(query).matches()) {
      by.add(Known.CHOICE);
      boolean numbersOnly = query.startsWith("limitk");
      return ApiAnswer.isLike(values(theirs, numbersOnly), values(ours, numbersOnly));
    }
    if (query.startsWith("count_values")) {
      by.add(Known.DIGITS_IN_LABELS);
      return counts(theirs).equals(counts(ours));
    }
    return false;
  }

  /** The values at each time, sorted; or how many there are. */
  private static List<Object> values(ApiAnswer answer, boolean numbersOnly) {
    Map<String, List<Double>> values = new TreeMap<>();
    for (Map<?, ?> series : answer.series()) {
      for (List<?> point : points(series)) {
        double value = point.get(1) instanceof String text ? number(text) : Double.NaN;
        values.computeIfAbsent(String.valueOf(point.get(0)), _ -> new ArrayList<>()).add(value);
      }
    }
    List<Object> list = new ArrayList<>();
    values.forEach((time, all) -> {
      List<String> sorted = all.stream().sorted().map(String::valueOf).toList();
      list.add(List.of(time, numbersOnly ? List.of(sorted.size()) : sorted));
    });
    return list;
  }

  private static double number(String text) {
    return switch (text) {
      case "+Inf" -> Double.POSITIVE_INFINITY;
      case "-Inf" -> Double.NEGATIVE_INFINITY;
      default -> Double.parseDouble(text);
    };
  }

  private static List<List<?>> points(Map<?, ?> series) {
    List<List<?>> points = new ArrayList<>();
    for (String key : List.of("value", "histogram")) {
      if (series.get(key) instanceof List<?> point) {
        points.add(point);
      }
    }
    for (String key : List.of("values", "histograms")) {
      if (series.get(key) instanceof List<?> list) {
        list.forEach(point -> points.add((List<?>) point));
      }
    }
    return points;
  }

  /** How often each value was counted at each time, where all but equal ones are one. */
  private static Map<String, Double> counts(ApiAnswer answer) {
    Map<String, Double> counts = new TreeMap<>();
    for (Map<?, ?> series : answer.series()) {
      Map<String, String> labels = new TreeMap<>();
      if (series.get("metric") instanceof Map<?, ?> metric) {
        metric.forEach((name, value) -> labels.put(String.valueOf(name), rounded(value)));
      }
      for (List<?> point : points(series)) {
        counts.merge(labels + " " + point.get(0), number((String) point.get(1)), Double::sum);
      }
    }
    return counts;
  }

  private static String rounded(Object label) {
    Matcher number = NUMBER.matcher(String.valueOf(label));
    return number.replaceAll(
        match -> String.format("%." + (DIGITS - 1) + "e", Double.parseDouble(match.group())));
  }
}
