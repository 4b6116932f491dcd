package io.rafttsdb.node.monitor;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.monitor.MetricSink.MetricFamily;
import java.util.List;
import java.util.Map;

/** Collects all of a node's metric sources and serves {@code /metrics}. Thread-safe. */
public final class NodeMetrics {

  private final List<MetricSource> sources;

  public NodeMetrics(List<MetricSource> sources) {
    this.sources = List.copyOf(sources);
  }

  public List<MetricFamily> collect() {
    MetricSink sink = new MetricSink();
    for (MetricSource source : sources) {
      source.collect(sink);
    }
    return sink.families();
  }

  public void register(Router.Builder router) {
    router.get("/metrics", request -> text());
  }

  private HttpReply text() {
    byte[] text = TextFormat.print(collect()).getBytes(UTF_8);
    return HttpReply.of(200, TextFormat.CONTENT_TYPE, text);
  }

  /** Prometheus's text format, version 0.0.4. */
  public static final class TextFormat {

    public static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

    private TextFormat() {}

    public static String print(List<MetricFamily> families) {
      StringBuilder text = new StringBuilder();
      for (MetricFamily family : families) {
        text.append("# HELP ").append(family.name()).append(' ');
        text.append(family.help().replace("\\", "\\\\").replace("\n", "\\n")).append('\n');
        text.append("# TYPE ").append(family.name()).append(' ');
        text.append(family.type().word()).append('\n');
        for (MetricFamily.Point point : family.points()) {
          text.append(family.name()).append(point.suffix());
          labels(text, point.labels());
          text.append(' ').append(number(point.value())).append('\n');
        }
      }
      return text.toString();
    }

    private static void labels(StringBuilder text, Map<String, String> labels) {
      if (labels.isEmpty()) {
        return;
      }
      char before = '{';
      for (Map.Entry<String, String> label : labels.entrySet()) {
        text.append(before).append(label.getKey()).append("=\"");
        text.append(
            label.getValue().replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n"));
        text.append('"');
        before = ',';
      }
      text.append('}');
    }

    /**
     * Formats a value so that it parses back exactly. Integers below 1e15 have no point or
     * exponent.
     */
    static String number(double value) {
      if (value == Double.POSITIVE_INFINITY) {
        return "+Inf";
      }
      if (value == Double.NEGATIVE_INFINITY) {
        return "-Inf";
      }
      if (Double.isNaN(value)) {
        return "NaN";
      }
      boolean whole = value == Math.rint(value) && Math.abs(value) < 1e15;
      return whole && (value != 0 || 1 / value > 0)
          ? Long.toString((long) value)
          : Double.toString(value);
    }
  }
}
