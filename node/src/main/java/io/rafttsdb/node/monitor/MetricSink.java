package io.rafttsdb.node.monitor;

import io.rafttsdb.node.monitor.MetricSink.MetricFamily.Point;
import io.rafttsdb.node.monitor.MetricSink.MetricFamily.Type;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Groups points into metric families. Labels are alternating names and values. Not thread-safe. */
public final class MetricSink {

  private final Map<String, MetricFamily> families;
  private final Map<String, String> shared;

  public MetricSink() {
    this(new LinkedHashMap<>(), Map.of());
  }

  private MetricSink(Map<String, MetricFamily> families, Map<String, String> shared) {
    this.families = families;
    this.shared = shared;
  }

  /** A view of this sink that puts these labels before each point's own. */
  public MetricSink with(String... labels) {
    return new MetricSink(families, labels(labels));
  }

  public void gauge(String name, String help, double value, String... labels) {
    add(name, help, Type.GAUGE, new Point("", labels(labels), value));
  }

  /** Values beyond 2^53 are rounded to the nearest double. */
  public void gauge(String name, String help, long value, String... labels) {
    gauge(name, help, (double) value, labels);
  }

  public void counter(String name, String help, double value, String... labels) {
    add(name, help, Type.COUNTER, new Point("", labels(labels), value));
  }

  public void counter(String name, String help, long value, String... labels) {
    counter(name, help, (double) value, labels);
  }

  public void summary(String name, String help, double sum, long count, String... labels) {
    add(name, help, Type.SUMMARY, new Point("_sum", labels(labels), sum));
    add(name, help, Type.SUMMARY, new Point("_count", labels(labels), (double) count));
  }

  /** Adds a quantile to the {@link #summary} with these labels. */
  public void quantile(String name, String help, double quantile, double value, String... labels) {
    Map<String, String> withQuantile = labels(labels);
    withQuantile.put("quantile", TextFormat.number(quantile));
    add(name, help, Type.SUMMARY, new Point("", withQuantile, value));
  }

  private void add(String name, String help, Type type, Point point) {
    MetricFamily family =
        families.computeIfAbsent(name, _ -> new MetricFamily(name, help, type, new ArrayList<>()));
    if (family.type != type) {
      throw new IllegalStateException(name + " is a " + family.type + " and a " + type);
    }
    family.points.add(point);
  }

  private Map<String, String> labels(String... namesAndValues) {
    if (namesAndValues.length % 2 != 0) {
      throw new IllegalArgumentException(
          "expected pairs of label name and value, got " + namesAndValues.length + " strings");
    }
    Map<String, String> labels = new LinkedHashMap<>(shared);
    for (int i = 0; i < namesAndValues.length; i += 2) {
      labels.put(namesAndValues[i], namesAndValues[i + 1]);
    }
    return labels;
  }

  /** The families collected so far, in order of first appearance. */
  List<MetricFamily> families() {
    return List.copyOf(families.values());
  }

  /** All points of one metric at one moment. The name includes the base unit. */
  public record MetricFamily(String name, String help, Type type, List<Point> points) {

    public enum Type {
      COUNTER,
      GAUGE,
      SUMMARY
    }

    /**
     * The suffix follows the family's name: {@code _sum} or {@code _count} in a summary, otherwise
     * empty.
     */
    public record Point(String suffix, Map<String, String> labels, double value) {}
  }

  @FunctionalInterface
  public interface MetricSource {

    /** May be called concurrently and must not block. Metrics that can't be read are left out. */
    void collect(MetricSink sink);
  }
}
