package io.rafttsdb.jepsen;

import java.util.Map;
import java.util.Set;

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
     * Of equal values topk and bottomk may take any, and limitk any series: the values of each
     * group and time must be the same, of limitk their number, and each series must be one of the
     * operand's.
     */
    CHOICE,
    /**
     * count_values makes labels of all digits of numbers, the last of which differ between Go's and
     * Java's logarithms and powers: the counts of all but equal numbers must be the same.
     */
    DIGITS_IN_LABELS,
    /**
     * To Prometheus's sort_by_label a missing label is neither before nor after a value: the series
     * that have the labels must be in the order that it gives them alone.
     */
    MISSING_SORT_LABEL,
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
     * is said of the steps between them is of no result. It is asked again up to the last step,
     * which does not help for a subquery within another.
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
    /** A negated histogram is a gauge, which shows in the warnings about a subquery of it. */
    NEGATED_HISTOGRAM,
    /**
     * Series that become equal, or lose the names that they differ in, are one, where they were an
     * error without a common step.
     */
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

  /** Of the two answers to a question, which is given by its parameters. */
  static Agreement of(
      Oracle prometheus, Map<String, String> question, ApiAnswer theirs, ApiAnswer ours) {
    return new Comparison(prometheus, question).of(theirs, ours);
  }
}
