package io.rafttsdb.promql;

import java.time.Duration;

/**
 * A query's resource limits, and the durations that its text leaves open.
 *
 * @param samplesMax how many values a query may hold in memory at once
 * @param lookback maximum age of the sample that an instant selector returns
 * @param subqueryStep the step of a subquery that gives none
 */
public record QueryLimits(
    long samplesMax, Duration timeout, Duration lookback, Duration subqueryStep) {

  /** Prometheus's defaults. */
  public static final QueryLimits DEFAULT =
      new QueryLimits(50_000_000, Duration.ofMinutes(2), Duration.ofMinutes(5));

  public QueryLimits {
    if (samplesMax < 1
        || timeout.isNegative()
        || lookback.toMillis() < 1
        || subqueryStep.toMillis() < 1) {
      throw new IllegalArgumentException(
          samplesMax
              + " samples, timeout "
              + timeout
              + ", lookback "
              + lookback
              + ", step "
              + subqueryStep);
    }
  }

  /** With Prometheus's default step for subqueries. */
  public QueryLimits(long samplesMax, Duration timeout, Duration lookback) {
    this(samplesMax, timeout, lookback, Duration.ofMinutes(1));
  }

  /** With the lower of the two limits on samples. */
  public QueryLimits withAtMost(long samples) {
    return new QueryLimits(Math.min(samplesMax, samples), timeout, lookback, subqueryStep);
  }

  public QueryLimits withTimeout(Duration timeout) {
    return new QueryLimits(samplesMax, timeout, lookback, subqueryStep);
  }

  public QueryLimits withLookback(Duration lookback) {
    return new QueryLimits(samplesMax, timeout, lookback, subqueryStep);
  }

  public QueryLimits withSubqueryStep(Duration subqueryStep) {
    return new QueryLimits(samplesMax, timeout, lookback, subqueryStep);
  }
}
