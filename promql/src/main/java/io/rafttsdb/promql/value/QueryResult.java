package io.rafttsdb.promql.value;

import io.rafttsdb.promql.value.Annotations.Annotation;
import java.util.Arrays;
import java.util.List;

/** A query's value, annotations and statistics. */
public record QueryResult(
    Value value, List<Annotation> warnings, List<Annotation> infos, QueryStats stats) {
  public QueryResult {
    warnings = List.copyOf(warnings);
    infos = List.copyOf(infos);
  }

  /**
   * The cost of an evaluation.
   *
   * @param samplesPerStep samples that selectors found at each step; a sample counts once for every
   *     step and selector that needs it, and for a subquery its results count instead
   * @param series how many series the distinct selectors matched; -1 if there is no selector
   * @param preparationNanos time to select the series
   * @param evaluationNanos the remaining time
   */
  @SuppressWarnings("ArrayRecordComponent") // handed through once, never compared
  public record QueryStats(
      long[] samplesPerStep,
      long series,
      long peakSamples,
      long resultBytes,
      long preparationNanos,
      long evaluationNanos) {

    public long samples() {
      return Arrays.stream(samplesPerStep).sum();
    }
  }
}
