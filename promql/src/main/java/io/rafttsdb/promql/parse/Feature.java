package io.rafttsdb.promql.parse;

import java.util.Arrays;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Language features that must be enabled explicitly, under Prometheus's names. */
public enum Feature {
  /** Functions and aggregations that Prometheus may still change. */
  EXPERIMENTAL_FUNCTIONS("promql-experimental-functions"),
  /** Duration expressions; they are now always enabled. */
  DURATION_EXPRESSIONS("promql-duration-expr"),
  /** {@code fill} between two vectors. */
  FILL_MODIFIERS("promql-binop-fill-modifiers"),
  /** {@code anchored} and {@code smoothed}. */
  RANGE_ENDS("promql-extended-range-selectors"),
  /** Metric names are dropped only at the end of the query, and can be used until then. */
  DELAYED_NAME_REMOVAL("promql-delayed-name-removal"),
  /** The type and unit labels are treated as part of the metric name. */
  TYPE_AND_UNIT_LABELS("type-and-unit-labels");

  private final String word;

  Feature(String word) {
    this.word = word;
  }

  /** The name in {@code --enable-feature}. */
  public String word() {
    return word;
  }

  public static String words() {
    return Arrays.stream(values()).map(Feature::word).collect(Collectors.joining(", "));
  }

  public static Optional<Feature> of(String word) {
    return Arrays.stream(values()).filter(feature -> feature.word.equals(word)).findFirst();
  }

  public static Set<Feature> none() {
    return EnumSet.noneOf(Feature.class);
  }
}
