package io.rafttsdb.jepsen;

import io.rafttsdb.jepsen.Agreement.Known;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Compares the warnings and infos of a node's answer with Prometheus's. */
final class Remarks {

  private static final int REMARKS_MAX = 10;
  private static final Pattern OMITTED = Pattern.compile("(\\d+) more \\w+ annotations omitted");
  private static final Pattern PLACE = Pattern.compile(" \\(\\d+:\\d+\\)$");
  private static final Pattern INCOMPATIBLE =
      Pattern.compile("incompatible (sample types|bucket layout) encountered for binary operator");
  private static final Pattern MONOTONICITY =
      Pattern.compile("(fixed for monotonicity .*) for metric name \"[^\"]*\"");
  private static final Pattern NAME =
      Pattern.compile(
          "((?:malformed value of|NaN observations|for monotonicity|mix of classic and native).*?)"
              + "( for metric name \"[^\"]*\"|, from buckets .*?Z to [^ ]*Z)");

  private Remarks() {}

  /**
   * Whether they agree.
   *
   * @param subqueryDepth how many subqueries lie within each other
   * @param sorts how many calls sort at several steps, each of which a node warns about
   * @param by gets the differences that it took
   */
  static boolean agree(
      int subqueryDepth, int sorts, ApiAnswer theirs, ApiAnswer ours, Set<Known> by) {
    return agree("warnings", subqueryDepth, sorts, theirs, ours, by)
        && agree("infos", subqueryDepth, 0, theirs, ours, by);
  }

  private static boolean agree(
      String kind, int subqueryDepth, int sorts, ApiAnswer theirs, ApiAnswer ours, Set<Known> by) {
    if (theirs.remarks(kind).equals(ours.remarks(kind))) {
      return true;
    }
    Set<String> expected = withoutNews(theirs.remarks(kind));
    Set<String> actual = withoutNews(ours.remarks(kind));
    if (expected.equals(actual)) {
      by.add(Known.NEWER_REMARKS);
      return true;
    }
    // The warnings about sorting may be among those that are left out, or push others out.
    if (sorts > 0
        && total(ours.remarks(kind)) > REMARKS_MAX
        && total(ours.remarks(kind)) == total(theirs.remarks(kind)) + sorts) {
      by.add(Known.NEWER_REMARKS);
      by.add(Known.MANY_REMARKS);
      actual.removeAll(counts(actual));
      return expected.size() > REMARKS_MAX || rounded(expected).containsAll(rounded(actual));
    }
    if (expected.size() > REMARKS_MAX && actual.size() > REMARKS_MAX) {
      by.add(Known.MANY_REMARKS);
      if (subqueryDepth > 1) {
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
    if (subqueryDepth > 0) {
      expected = withoutPlaces(expected);
      actual = withoutPlaces(actual);
      by.add(Known.PLACE_OF_SUBQUERY);
      if (subqueryDepth > 1 && (expected.size() > REMARKS_MAX || expected.containsAll(actual))) {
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
    return remarks.stream().map(ApiAnswer::rounded).collect(Collectors.toSet());
  }

  private static int total(Set<String> remarks) {
    return remarks.stream()
        .map(OMITTED::matcher)
        .mapToInt(omitted -> omitted.matches() ? Integer.parseInt(omitted.group(1)) : 1)
        .sum();
  }

  /** What stands for the remarks that are left out. */
  private static Set<String> counts(Set<String> remarks) {
    return remarks.stream()
        .filter(text -> OMITTED.matcher(text).matches())
        .collect(Collectors.toSet());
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
}
