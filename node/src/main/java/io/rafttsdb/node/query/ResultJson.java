package io.rafttsdb.node.query;

import io.rafttsdb.node.api.FloatText;
import io.rafttsdb.node.api.JsonOutput;
import io.rafttsdb.node.api.PrometheusApi;
import io.rafttsdb.node.query.QueryEndpoint.Query;
import io.rafttsdb.promql.ast.NumberText;
import io.rafttsdb.promql.value.Annotations.Annotation;
import io.rafttsdb.promql.value.Histogram;
import io.rafttsdb.promql.value.Histogram.Bucket;
import io.rafttsdb.promql.value.QueryResult.QueryStats;
import io.rafttsdb.promql.value.Value;
import io.rafttsdb.promql.value.Value.Points;
import io.rafttsdb.storage.model.HistogramEncoding;
import io.rafttsdb.storage.model.RequestBudget;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of a query as Prometheus writes it.
 *
 * @param limit the most series to send
 * @param stats null if none were asked for
 */
record ResultJson(
    Query query, RangeCache.Answer answer, int limit, @Nullable Stats stats, HistogramForm form) {

  enum HistogramForm {
    /** The bounds and counts of the buckets that are not empty. */
    BUCKETS,
    /** Exactly what a rule would record (docs/format/histogram.md), in Base64. */
    STORED
  }

  /** Annotations of one kind beyond this number are only counted. */
  private static final int ANNOTATIONS_MAX = 10;

  /**
   * @param perStep whether to include the sample count of each step
   * @param queueNanos how long the query waited before it was evaluated
   */
  record Stats(boolean perStep, long queueNanos) {}

  List<String> warnings() {
    List<String> warnings = texts(answer.result().warnings(), "warning");
    if (isTruncated()) {
      warnings.add(PrometheusApi.TRUNCATED);
    }
    return warnings;
  }

  List<String> infos() {
    return texts(answer.result().infos(), "info");
  }

  private List<String> texts(List<Annotation> annotations, String kind) {
    List<String> texts = new ArrayList<>();
    annotations.stream()
        .limit(ANNOTATIONS_MAX)
        .forEach(annotation -> texts.add(annotation.in(query.text())));
    int more = annotations.size() - ANNOTATIONS_MAX;
    if (more > 0) {
      texts.add(more + " more " + kind + " annotations omitted");
    }
    return texts;
  }

  private boolean isTruncated() {
    return switch (answer.result().value()) {
      case Value.Vector vector -> vector.elements().size() > limit;
      case Value.Matrix matrix -> matrix.series().size() > limit;
      case Value.Scalar _, Value.StringValue _ -> false;
    };
  }

  private <T> List<T> sent(List<T> series) {
    return series.size() > limit ? series.subList(0, limit) : series;
  }

  void write(JsonOutput json) throws IOException {
    switch (answer.result().value()) {
      case Value.Scalar(long timeMs, double value) ->
          single(json, "scalar", timeMs, NumberText.plain(value));
      case Value.StringValue(long timeMs, String value) -> single(json, "string", timeMs, value);
      case Value.Vector vector -> vector(json, vector);
      case Value.Matrix matrix -> {
        byte[] printed = answer.printed();
        if (printed == null || isTruncated() || form == HistogramForm.STORED) {
          matrix(json, sent(matrix.series()), form);
        } else {
          json.write(printed);
        }
      }
    }
    if (stats != null) {
      json.raw(",\"stats\":");
      stats(json, answer.result().stats(), stats);
    }
    json.raw("}");
  }

  /** For scalars and strings Prometheus writes the time as a plain JSON number. */
  private static void single(JsonOutput json, String type, long timeMs, String value)
      throws IOException {
    json.raw("{\"resultType\":\"" + type + "\",\"result\":[" + FloatText.of(timeMs / 1000.0) + ",");
    json.string(value);
    json.raw("]");
  }

  private void vector(JsonOutput json, Value.Vector vector) throws IOException {
    json.raw("{\"resultType\":\"vector\",\"result\":");
    json.array(
        sent(vector.elements()),
        element -> {
          json.raw("{\"metric\":");
          json.labels(element.labels());
          Histogram histogram = element.histogram();
          if (histogram == null) {
            json.raw(",\"value\":");
            json.sample(vector.timeMs(), element.value());
          } else {
            json.raw(",\"histogram\":");
            histogramSample(json, vector.timeMs(), histogram, form);
          }
          json.raw("}");
        });
  }

  /** Serializes a whole matrix exactly as {@link #write} would, without the closing brace. */
  static byte[] print(Value.Matrix matrix, RequestBudget budget) {
    return JsonOutput.bytes(json -> matrix(json, matrix.series(), HistogramForm.BUCKETS), budget);
  }

  private static void matrix(JsonOutput json, List<Points> series, HistogramForm form)
      throws IOException {
    json.raw("{\"resultType\":\"matrix\",\"result\":");
    json.array(
        series,
        points -> {
          json.raw("{\"metric\":");
          json.labels(points.labels());
          if (points.hasHistograms()) {
            floatsAndHistograms(json, points, form);
          } else {
            json.raw(",\"values\":[");
            for (int point = 0; point < points.count(); point++) {
              if (point > 0) {
                json.comma();
              }
              json.sample(points.timeMs(point), points.value(point));
            }
            json.raw("]");
          }
          json.raw("}");
        });
  }

  private static void floatsAndHistograms(JsonOutput json, Points points, HistogramForm form)
      throws IOException {
    boolean any = false;
    for (int point = 0; point < points.count(); point++) {
      if (points.histogram(point) == null) {
        json.raw(any ? "," : ",\"values\":[");
        json.sample(points.timeMs(point), points.value(point));
        any = true;
      }
    }
    json.raw(any ? "],\"histograms\":[" : ",\"histograms\":[");
    any = false;
    for (int point = 0; point < points.count(); point++) {
      Histogram histogram = points.histogram(point);
      if (histogram != null) {
        json.raw(any ? "," : "");
        histogramSample(json, points.timeMs(point), histogram, form);
        any = true;
      }
    }
    json.raw("]");
  }

  // Prometheus's codes for which bounds of a bucket are inclusive.
  private static final int UPPER_ONLY = 0;
  private static final int LOWER_ONLY = 1;
  private static final int NEITHER = 2;
  private static final int BOTH = 3;

  /** Writes a histogram sample without its empty buckets. */
  private static void histogramSample(
      JsonOutput json, long timeMs, Histogram histogram, HistogramForm form) throws IOException {
    json.raw("[");
    json.time(timeMs);
    if (form == HistogramForm.STORED) {
      json.comma();
      json.string(
          Base64.getEncoder().encodeToString(HistogramEncoding.encode(histogram.toStored())));
      json.raw("]");
      return;
    }
    json.raw(",{\"count\":");
    json.string(FloatText.of(histogram.count()));
    json.raw(",\"sum\":");
    json.string(FloatText.of(histogram.sum()));
    boolean any = false;
    for (Bucket bucket : histogram.buckets()) {
      json.raw(any ? ",[" : ",\"buckets\":[[");
      any = true;
      json.raw(Integer.toString(ends(bucket)));
      json.raw(",");
      json.string(FloatText.of(bucket.lower()));
      json.raw(",");
      json.string(FloatText.of(bucket.upper()));
      json.raw(",");
      json.string(FloatText.of(bucket.count()));
      json.raw("]");
    }
    json.raw(any ? "]}]" : "}]");
  }

  private static int ends(Bucket bucket) {
    if (bucket.lowerInclusive()) {
      return bucket.upperInclusive() ? BOTH : LOWER_ONLY;
    }
    return bucket.upperInclusive() ? UPPER_ONLY : NEITHER;
  }

  /** What the query cost, as Prometheus writes it. Times are in seconds. */
  private void stats(JsonOutput json, QueryStats stats, Stats shown) throws IOException {
    long evaluatedNanos = stats.preparationNanos() + stats.evaluationNanos();
    json.open().key("timings").open();
    json.key("evalTotalTime").raw(seconds(evaluatedNanos));
    json.field("resultSortTime", 0); // results are produced in order
    json.key("queryPreparationTime").raw(seconds(stats.preparationNanos()));
    json.key("innerEvalTime").raw(seconds(stats.evaluationNanos()));
    json.key("execQueueTime").raw(seconds(shown.queueNanos));
    json.key("execTotalTime").raw(seconds(evaluatedNanos));
    json.close().key("samples").open();
    if (shown.perStep) {
      steps(json.key("totalQueryableSamplesPerStep"), stats.samplesPerStep());
    }
    json.field("totalQueryableSamples", stats.samples());
    json.field("peakSamples", stats.peakSamples()).close().close();
  }

  private void steps(JsonOutput json, long[] samples) throws IOException {
    json.raw("[");
    for (int step = 0; step < samples.length; step++) {
      json.raw(step == 0 ? "[" : ",[");
      json.time(query.timeMs(step));
      json.raw("," + samples[step] + "]");
    }
    json.raw("]");
  }

  private static String seconds(long nanos) {
    return FloatText.of(nanos / 1e9);
  }
}
