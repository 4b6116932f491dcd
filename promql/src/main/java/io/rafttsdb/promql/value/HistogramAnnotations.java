package io.rafttsdb.promql.value;

import io.rafttsdb.promql.ast.Expr.Span;
import io.rafttsdb.promql.ast.Quoting;
import io.rafttsdb.promql.value.Histogram.Fit;

/** Adds annotations about the native histograms of one series. */
public record HistogramAnnotations(Annotations annotations, String metric, Span span) {

  public void mixed() {
    warn("encountered a mix of histograms and floats for metric name ");
  }

  public void ignoredHistograms() {
    annotations.info(
        "ignored histograms in a range containing both floats and histograms for metric name "
            + Quoting.quote(metric),
        span);
  }

  public void notCounter() {
    warn("this native histogram metric is not a counter: ");
  }

  public void notGauge() {
    warn("this native histogram metric is not a gauge: ");
  }

  public void incompatibleSchemas() {
    warn(
        "vector contains a mix of histograms with exponential and custom buckets schemas for"
            + " metric name ");
  }

  /** Annotates mismatched bounds or conflicting reset hints in an operation on two histograms. */
  public void added(Histogram one, Histogram other, String operation) {
    if (one.fit(other) == Fit.OTHER_BOUNDS) {
      reconciled(operation);
    }
    if (one.contradicts(other)) {
      conflictingResets(operation);
    }
  }

  public void reconciled(String operation) {
    annotations.info("mismatched custom buckets were reconciled during " + operation, span);
  }

  public void conflictingResets(String operation) {
    annotations.warning("conflicting counter resets during histogram " + operation, span);
  }

  private void warn(String message) {
    annotations.warning(message + Quoting.quote(metric), span);
  }
}
