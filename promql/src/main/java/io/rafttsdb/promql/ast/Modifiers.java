package io.rafttsdb.promql.ast;

import io.rafttsdb.promql.ast.Expr.DurationExpr;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The offset, {@code @} and range-end modifiers of a selector or subquery.
 *
 * @param offsetMs how far it looks back; negative: ahead
 * @param offsetExpr the offset if it is a duration expression ({@code offsetMs} is then 0), else
 *     null
 * @param at the fixed evaluation time, or null for the time of each step
 */
public record Modifiers(
    long offsetMs, @Nullable DurationExpr offsetExpr, @Nullable At at, RangeEnds ends) {

  public static final Modifiers NONE = new Modifiers(0, null, null, RangeEnds.PLAIN);

  public boolean hasOffset() {
    return offsetMs != 0 || offsetExpr != null;
  }

  public Modifiers withOffset(long offsetMs, @Nullable DurationExpr offsetExpr) {
    return new Modifiers(offsetMs, offsetExpr, at, ends);
  }

  public Modifiers withAt(At at) {
    return new Modifiers(offsetMs, offsetExpr, at, ends);
  }

  public Modifiers withEnds(RangeEnds ends) {
    return new Modifiers(offsetMs, offsetExpr, at, ends);
  }

  public sealed interface At {
    record Time(long timeMs) implements At {}

    record Start() implements At {}

    record End() implements At {}
  }

  /** How a selector gets values at the boundaries of its range, where there may be no sample. */
  public enum RangeEnds {
    /** Only the samples inside the range count. */
    PLAIN,
    /** The start has the value of the newest sample before it. */
    ANCHORED,
    /** Both boundaries are interpolated linearly between their neighbouring samples. */
    SMOOTHED;

    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
