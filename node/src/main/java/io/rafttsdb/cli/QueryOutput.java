package io.rafttsdb.cli;

import io.rafttsdb.cli.Terminal.TextTable;
import io.rafttsdb.cli.format.SampleOutput.CsvLine;
import io.rafttsdb.client.HistogramSeries;
import io.rafttsdb.client.QueryResult;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import java.io.PrintWriter;
import java.math.BigDecimal;
import java.nio.charset.Charset;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

final class QueryOutput {

  private QueryOutput() {}

  /** Human-readable output. {@code start} and {@code step} are null for an instant query. */
  record Table(PrintWriter out, @Nullable Instant start, @Nullable Duration step) {

    void print(QueryResult.Value value) {
      switch (value) {
        case QueryResult.Scalar(Sample sample) -> out.println(SeriesText.of(sample.value()));
        case QueryResult.Text(long _, String text) -> out.println(Terminal.escaped(text));
        case QueryResult.Vector vector -> vector(vector);
        case QueryResult.Matrix matrix -> matrix(matrix);
      }
    }

    private void vector(QueryResult.Vector vector) {
      TextTable table = new TextTable(List.of("SERIES", "VALUE"));
      for (TimeSeries each : vector.series()) {
        table.add(
            List.of(
                SeriesText.of(each.labels()), SeriesText.of(each.samples().getFirst().value())));
      }
      for (HistogramSeries each : vector.histograms()) {
        table.add(List.of(SeriesText.of(each.labels()), SeriesText.of(each.points().getFirst())));
      }
      end(table, vector.series().size() + vector.histograms().size());
    }

    /** The sparkline of a native histogram shows its count. */
    private void matrix(QueryResult.Matrix matrix) {
      TextTable table = new TextTable(List.of("SERIES", "COURSE", "LEAST", "GREATEST", "LAST"));
      for (TimeSeries each : matrix.series()) {
        add(table, each, SeriesText.of(each.samples().getLast().value()));
      }
      for (HistogramSeries each : matrix.histograms()) {
        List<Sample> counts =
            each.points().stream()
                .map(point -> Sample.of(point.timestampMs(), point.count()))
                .toList();
        add(table, new TimeSeries(each.labels(), counts), SeriesText.of(each.points().getLast()));
      }
      end(table, matrix.series().size() + matrix.histograms().size());
    }

    private void add(TextTable table, TimeSeries series, String last) {
      DoubleSummaryStatistics all = new DoubleSummaryStatistics();
      series.samples().stream().mapToDouble(Sample::value).filter(Double::isFinite).forEach(all);
      boolean isEmpty = all.getCount() == 0;
      table.add(
          List.of(
              SeriesText.of(series.labels()),
              Sparkline.of(valuesByStep(series)),
              isEmpty ? "NaN" : SeriesText.of(all.getMin()),
              isEmpty ? "NaN" : SeriesText.of(all.getMax()),
              last));
    }

    /** One value per step, NaN for a gap; for an instant query, simply the series' values. */
    private double[] valuesByStep(TimeSeries series) {
      if (start == null || step == null) {
        return series.samples().stream().mapToDouble(Sample::value).toArray();
      }
      long last = series.samples().getLast().timestampMs();
      double[] values = new double[(int) ((last - start.toEpochMilli()) / step.toMillis()) + 1];
      Arrays.fill(values, Double.NaN);
      for (Sample sample : series.samples()) {
        values[(int) ((sample.timestampMs() - start.toEpochMilli()) / step.toMillis())] =
            sample.value();
      }
      return values;
    }

    private void end(TextTable table, int count) {
      if (count == 0) {
        out.println("no series");
      } else {
        table.print(out);
      }
    }
  }

  /** RFC 4180 with line feeds: a column for each label, the time in seconds, and the value. */
  record Csv(PrintWriter out, boolean exact) {

    void print(QueryResult.Value value) {
      switch (value) {
        case QueryResult.Scalar(Sample sample) ->
            series(List.of(new TimeSeries(Map.of(), List.of(sample))), List.of());
        case QueryResult.Text(long timestampMs, String text) -> {
          line(List.of("time", "value"));
          line(List.of(seconds(timestampMs), text(text)));
        }
        case QueryResult.Vector(List<TimeSeries> floats, List<HistogramSeries> histograms) ->
            series(floats, histograms);
        case QueryResult.Matrix(List<TimeSeries> floats, List<HistogramSeries> histograms) ->
            series(floats, histograms);
      }
    }

    private void series(List<TimeSeries> floats, List<HistogramSeries> histograms) {
      TreeSet<String> names = new TreeSet<>();
      floats.forEach(each -> names.addAll(each.labels().keySet()));
      histograms.forEach(each -> names.addAll(each.labels().keySet()));
      List<String> head = new ArrayList<>(names.stream().map(this::text).toList());
      head.add("time");
      head.add("value");
      line(head);
      for (TimeSeries each : floats) {
        for (Sample sample : each.samples()) {
          line(names, each.labels(), sample.timestampMs(), SeriesText.of(sample.value()));
        }
      }
      for (HistogramSeries each : histograms) {
        for (HistogramSeries.Point point : each.points()) {
          line(names, each.labels(), point.timestampMs(), SeriesText.of(point));
        }
      }
    }

    private void line(Set<String> names, Map<String, String> labels, long ms, String value) {
      List<String> cells = new ArrayList<>();
      names.forEach(name -> cells.add(text(labels.getOrDefault(name, ""))));
      cells.add(seconds(ms));
      cells.add(value);
      line(cells);
    }

    private String text(String value) {
      return exact ? value : CsvLine.spreadsheetCell(value);
    }

    private static String seconds(long ms) {
      return BigDecimal.valueOf(ms, 3).stripTrailingZeros().toPlainString();
    }

    private void line(List<String> cells) {
      out.println(String.join(",", cells.stream().map(Csv::quoted).toList()));
    }

    private static String quoted(String cell) {
      return cell.matches("[^\",\r\n]*") ? cell : '"' + cell.replace("\"", "\"\"") + '"';
    }
  }

  /** Values drawn as a line of bars, at most {@link #WIDTH_MAX} characters wide. */
  static final class Sparkline {

    static final int WIDTH_MAX = 60;

    private static final String BARS = "▁▂▃▄▅▆▇█";
    private static final String PLAIN = "_.-~=+*#";

    private Sparkline() {}

    /** Each character shows the largest value that it covers, or a space if there is none. */
    static String of(double[] values) {
      return of(values, isUnicode() ? BARS : PLAIN);
    }

    static String of(double[] values, String bars) {
      double least = Double.POSITIVE_INFINITY;
      double greatest = Double.NEGATIVE_INFINITY;
      for (double value : values) {
        if (Double.isFinite(value)) {
          least = Math.min(least, value);
          greatest = Math.max(greatest, value);
        }
      }
      int width = Math.min(WIDTH_MAX, values.length);
      StringBuilder line = new StringBuilder();
      for (int place = 0; place < width; place++) {
        double top = Double.NaN;
        int end = (int) ((long) (place + 1) * values.length / width);
        for (int i = (int) ((long) place * values.length / width); i < end; i++) {
          if (!Double.isNaN(values[i])) {
            top = Double.isNaN(top) ? values[i] : Math.max(top, values[i]);
          }
        }
        line.append(Double.isNaN(top) ? ' ' : bar(top, least, greatest, bars));
      }
      return line.toString();
    }

    private static char bar(double value, double least, double greatest, String bars) {
      double share = greatest > least ? (value / 2 - least / 2) / (greatest / 2 - least / 2) : 0.5;
      return bars.charAt((int) Math.clamp(share * bars.length(), 0, bars.length() - 1));
    }

    private static boolean isUnicode() {
      Charset charset = Charset.forName(System.getProperty("stdout.encoding", "UTF-8"));
      return charset.newEncoder().canEncode(BARS);
    }
  }

  /** Series and values in PromQL notation, for people: very long names and values are truncated. */
  static final class SeriesText {

    /** Characters of a label name or value; JSON and CSV output is not truncated. */
    private static final int TEXT_MAX = 100;

    private static final String CUT = "...";
    private static final double PLAIN_MIN = 1e-4;
    private static final double PLAIN_MAX = 1e15;

    private SeriesText() {}

    /** {@code up{job="node"}}. */
    static String of(Map<String, String> labels) {
      String others =
          labels.entrySet().stream()
              .filter(label -> !label.getKey().equals(TimeSeries.METRIC_NAME))
              .map(label -> escaped(label.getKey()) + "=\"" + escaped(label.getValue()) + "\"")
              .collect(Collectors.joining(", "));
      String name = escaped(labels.getOrDefault(TimeSeries.METRIC_NAME, ""));
      return others.isEmpty() && !name.isEmpty() ? name : name + "{" + others + "}";
    }

    private static String escaped(String text) {
      return Terminal.escaped(
          cut(text)
              .replace("\\", "\\\\")
              .replace("\"", "\\\"")
              .replace("\n", "\\n")
              .replace("\t", "\\t"));
    }

    private static String cut(String text) {
      if (text.length() <= TEXT_MAX) {
        return text;
      }
      int end = TEXT_MAX - CUT.length();
      return text.substring(0, Character.isHighSurrogate(text.charAt(end - 1)) ? end - 1 : end)
          + CUT;
    }

    /** {@code {count:12, sum:3.5}}; its buckets are left out. */
    static String of(HistogramSeries.Point histogram) {
      return "{count:" + of(histogram.count()) + ", sum:" + of(histogram.sum()) + "}";
    }

    /** With enough digits to identify the double. */
    static String of(double value) {
      if (Double.isNaN(value)) {
        return "NaN";
      }
      if (Double.isInfinite(value)) {
        return value > 0 ? "+Inf" : "-Inf";
      }
      double size = Math.abs(value);
      if (value == 0 || (size >= PLAIN_MIN && size < PLAIN_MAX)) {
        return new BigDecimal(Double.toString(value)).stripTrailingZeros().toPlainString();
      }
      return Double.toString(value).replace(".0E", "e").replace("E", "e");
    }
  }
}
