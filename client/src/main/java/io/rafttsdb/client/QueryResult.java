package io.rafttsdb.client;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The answer of a PromQL query.
 *
 * @param indexes for each shard, the log index of the queried state; empty if the server sent none
 */
public record QueryResult(
    Value value, List<String> warnings, List<String> infos, List<Long> indexes) {

  // Which ends of a bucket belong to it.
  private static final int UPPER_ONLY = 0;
  private static final int LOWER_ONLY = 1;
  private static final int BOTH = 3;

  public QueryResult {
    warnings = List.copyOf(warnings);
    infos = List.copyOf(infos);
    indexes = List.copyOf(indexes);
  }

  /**
   * The answer as one number: a scalar, or the value of the only series.
   *
   * @throws IllegalStateException if it is anything else, such as no series or several
   */
  public double onlyValue() {
    if (value instanceof Scalar scalar) {
      return scalar.sample().value();
    }
    if (value instanceof Vector vector
        && vector.series().size() == 1
        && vector.histograms().isEmpty()) {
      return vector.series().get(0).samples().get(0).value();
    }
    throw new IllegalStateException("expected one number, got " + value);
  }

  /** The expression's value. Numbers travel as text, so all NaNs look the same. */
  public sealed interface Value {}

  /** One number at one time. */
  public record Scalar(Sample sample) implements Value {}

  /** A string literal. */
  public record Text(long timestampMs, String text) implements Value {}

  /**
   * The series at one time.
   *
   * @param series those with a float, each with one sample
   * @param histograms those with a native histogram, each with one point
   */
  public record Vector(List<TimeSeries> series, List<HistogramSeries> histograms) implements Value {
    public Vector {
      series = List.copyOf(series);
      histograms = List.copyOf(histograms);
    }

    /** Without native histograms. */
    public Vector(List<TimeSeries> series) {
      this(series, List.of());
    }
  }

  /**
   * Series over a range of time, each with its samples. One that has floats and native histograms
   * is in both lists.
   */
  public record Matrix(List<TimeSeries> series, List<HistogramSeries> histograms) implements Value {
    public Matrix {
      series = List.copyOf(series);
      histograms = List.copyOf(histograms);
    }

    /** Without native histograms. */
    public Matrix(List<TimeSeries> series) {
      this(series, List.of());
    }
  }

  /** Parses the JSON response of query and query_range. */
  static QueryResult parse(byte[] body, List<Long> indexes) throws IOException {
    Json answer = Json.parse(body);
    Json data = answer.get("data");
    return new QueryResult(
        readValue(data.get("resultType").text(), data.get("result")),
        answer.get("warnings").list(Json::text),
        answer.get("infos").list(Json::text),
        indexes);
  }

  private static Value readValue(String type, Json result) throws IOException {
    return switch (type) {
      case "scalar" -> new Scalar(sample(result));
      case "string" -> {
        List<Json> pair = pair(result);
        yield new Text(timeMs(pair.get(0)), pair.get(1).text());
      }
      case "vector", "matrix" -> {
        boolean isVector = type.equals("vector");
        List<TimeSeries> series = new ArrayList<>();
        List<HistogramSeries> histograms = new ArrayList<>();
        for (Json element : result.items()) {
          Map<String, String> labels = element.get("metric").texts();
          List<Sample> samples = new ArrayList<>();
          for (Json pair : points(element, isVector, "value")) {
            samples.add(sample(pair));
          }
          if (!samples.isEmpty()) {
            series.add(new TimeSeries(labels, samples));
          }
          List<HistogramSeries.Point> points = new ArrayList<>();
          for (Json pair : points(element, isVector, "histogram")) {
            points.add(histogram(pair));
          }
          if (!points.isEmpty()) {
            histograms.add(new HistogramSeries(labels, points));
          }
        }
        yield isVector ? new Vector(series, histograms) : new Matrix(series, histograms);
      }
      default -> throw new IOException("result of unknown type " + type);
    };
  }

  /** A vector element has one point; a matrix element has a list, under the field's plural. */
  private static List<Json> points(Json element, boolean isVector, String field)
      throws IOException {
    if (!isVector) {
      return element.get(field + "s").items();
    }
    Json point = element.get(field);
    return point.isNull() ? List.of() : List.of(point);
  }

  private static Sample sample(Json json) throws IOException {
    List<Json> pair = pair(json);
    return Sample.of(timeMs(pair.get(0)), number(pair.get(1).text()));
  }

  private static HistogramSeries.Point histogram(Json json) throws IOException {
    List<Json> pair = pair(json);
    Json histogram = pair.get(1);
    List<HistogramSeries.Bucket> buckets = new ArrayList<>();
    for (Json bucket : histogram.get("buckets").items()) {
      List<Json> parts = bucket.items();
      if (parts.size() != 4) {
        throw new IOException(
            "expected a histogram bucket (boundary rule, two bounds and a count), got "
                + bucket.value());
      }
      int ends = parts.get(0).number().intValue();
      buckets.add(
          new HistogramSeries.Bucket(
              number(parts.get(1).text()),
              number(parts.get(2).text()),
              ends == LOWER_ONLY || ends == BOTH,
              ends == UPPER_ONLY || ends == BOTH,
              number(parts.get(3).text())));
    }
    return new HistogramSeries.Point(
        timeMs(pair.get(0)),
        number(histogram.get("count").text()),
        number(histogram.get("sum").text()),
        buckets);
  }

  private static double number(String text) throws IOException {
    try {
      return switch (text) {
        case "+Inf" -> Double.POSITIVE_INFINITY;
        case "-Inf" -> Double.NEGATIVE_INFINITY;
        default -> Double.parseDouble(text);
      };
    } catch (NumberFormatException e) {
      throw new IOException("expected a sample value, got " + text, e);
    }
  }

  private static long timeMs(Json seconds) throws IOException {
    return seconds.number().movePointRight(3).longValue();
  }

  private static List<Json> pair(Json json) throws IOException {
    List<Json> items = json.items();
    if (items.size() != 2) {
      throw new IOException("expected a time and a value, got " + json.value());
    }
    return items;
  }
}
