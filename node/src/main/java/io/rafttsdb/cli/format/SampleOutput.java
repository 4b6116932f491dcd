package io.rafttsdb.cli.format;

import io.rafttsdb.cli.format.SampleBlocks.BlockSink;
import io.rafttsdb.client.BucketLayout;
import io.rafttsdb.client.NativeHistogram;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.promql.ast.Quoting;
import io.rafttsdb.storage.model.BucketLayout.BucketSpans;
import io.rafttsdb.storage.model.FloatHistogram;
import io.rafttsdb.storage.model.IntegerHistogram;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.NativeHistogram.CounterResetHint;
import java.io.IOException;
import java.io.Writer;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The destination of an export: series by series, each with its samples in time order. */
public interface SampleOutput {

  void series(Map<String, String> labels) throws IOException;

  void sample(long timestampMs, long valueBits) throws IOException;

  /** Writes a native histogram; returns false if the format can't hold one. */
  default boolean histogram(long timestampMs, NativeHistogram histogram) throws IOException {
    return false;
  }

  void end() throws IOException, InterruptedException;

  /** Writes blocks that Prometheus and promtool can open. */
  final class Blocks implements SampleOutput {

    private final SampleBlocks blocks;
    private final BlockSink sink;
    private Labels series = Labels.EMPTY;

    /** The sink gets the blocks in {@link #end}. The scratch directory must exist and be empty. */
    public Blocks(Path scratch, BlockSink sink) {
      this.blocks = new SampleBlocks(scratch);
      this.sink = sink;
    }

    @Override
    public void series(Map<String, String> labels) {
      Labels.Builder builder = Labels.EMPTY.toBuilder();
      labels.forEach(builder::set);
      series = builder.build();
    }

    @Override
    public void sample(long timestampMs, long valueBits) throws IOException {
      blocks.take(series, timestampMs, valueBits);
    }

    @Override
    public boolean histogram(long timestampMs, NativeHistogram histogram) throws IOException {
      blocks.take(series, timestampMs, StreamedHistogram.stored(histogram));
      return true;
    }

    @Override
    public void end() throws IOException, InterruptedException {
      blocks.make(sink);
    }
  }

  /** Writes CSV as {@link CsvSamples} reads it: a column for each label, the time, the value. */
  final class Csv implements SampleOutput {

    private final Writer out;
    private final List<String> names;
    private final boolean exact;
    private String series = "";

    /** Around time and value: a record of several lines has all its cells quoted. */
    private String quote = "";

    /**
     * Writes the titles. Unless {@code exact}, labels go through {@link CsvLine#spreadsheetCell}.
     */
    public Csv(Writer out, List<String> names, boolean exact) throws IOException {
      this.out = out;
      this.exact = exact;
      this.names = List.copyOf(names);
      List<String> head = new ArrayList<>(names);
      head.addAll(CsvSamples.TAIL);
      out.write(CsvLine.of(head) + "\n");
    }

    @Override
    public void series(Map<String, String> labels) throws IOException {
      if (!names.containsAll(labels.keySet())) {
        throw new IOException(
            "a series came with a label that none had before: "
                + labels
                + "; run the command again");
      }
      series =
          CsvLine.of(names.stream().map(name -> text(labels.getOrDefault(name, ""))).toList())
              + ",";
      quote = CsvLine.hasBreak(series) ? "\"" : "";
    }

    private String text(String value) {
      return exact ? value : CsvLine.spreadsheetCell(value);
    }

    @Override
    public void sample(long timestampMs, long valueBits) throws IOException {
      out.write(series);
      writeCell(ExactText.seconds(timestampMs));
      out.write(',');
      writeCell(ExactText.ofBits(valueBits));
      out.write('\n');
    }

    private void writeCell(String number) throws IOException {
      out.write(quote);
      out.write(number);
      out.write(quote);
    }

    @Override
    public void end() throws IOException {
      out.flush();
    }
  }

  /** Writes OpenMetrics, which promtool reads too. Staleness markers are left out. */
  final class OpenMetrics implements SampleOutput {

    private final Writer out;
    private String series = "";

    public OpenMetrics(Writer out) {
      this.out = out;
    }

    @Override
    public void series(Map<String, String> labels) {
      String name = labels.getOrDefault(TimeSeries.METRIC_NAME, "");
      boolean isPlain = Quoting.isPlainMetricName(name);
      StringJoiner pairs = new StringJoiner(",", "{", "}").setEmptyValue("");
      if (!isPlain) {
        pairs.add(Quoting.exposition(name));
      }
      labels.forEach((label, value) -> {
        if (!label.equals(TimeSeries.METRIC_NAME)) {
          String shown = Quoting.isPlainLabelName(label) ? label : Quoting.exposition(label);
          pairs.add(shown + "=" + Quoting.exposition(value));
        }
      });
      series = (isPlain ? name : "") + pairs + " ";
    }

    @Override
    public void sample(long timestampMs, long valueBits) throws IOException {
      if (valueBits != Sample.STALE_BITS) {
        out.write(series);
        out.write(ExactText.of(Double.longBitsToDouble(valueBits)));
        out.write(' ');
        out.write(ExactText.seconds(timestampMs));
        out.write('\n');
      }
    }

    @Override
    public void end() throws IOException {
      out.write("# EOF\n");
      out.flush();
    }
  }

  /** Formats values and times so that they parse back exactly. On the hot path of an export. */
  final class ExactText {

    /** Every integer below this is exactly representable as a double. */
    private static final double WHOLE_END = 1L << 53;

    private static final int SECOND_MS = 1000;

    private ExactText() {}

    public static String ofBits(long bits) {
      return bits == Sample.STALE_BITS ? CsvSamples.STALE : of(Double.longBitsToDouble(bits));
    }

    public static String of(double value) {
      if (Double.isNaN(value)) {
        return "NaN";
      }
      if (Double.isInfinite(value)) {
        return value > 0 ? "+Inf" : "-Inf";
      }
      boolean isWhole = value == (long) value && Math.abs(value) < WHOLE_END;
      boolean isNegativeZero = value == 0 && 1 / value < 0;
      return isWhole && !isNegativeZero ? Long.toString((long) value) : Double.toString(value);
    }

    public static String seconds(long ms) {
      long rest = Math.floorMod(ms, SECOND_MS);
      if (ms < 0 && rest > 0) {
        return BigDecimal.valueOf(ms, 3).toPlainString();
      }
      String whole = Long.toString(Math.floorDiv(ms, SECOND_MS));
      return rest == 0
          ? whole
          : whole + "." + Integer.toString(SECOND_MS + (int) rest).substring(1);
    }
  }

  /** Converts the client's native histogram to the storage's. */
  final class StreamedHistogram {

    private StreamedHistogram() {}

    public static io.rafttsdb.storage.model.NativeHistogram stored(NativeHistogram read) {
      CounterResetHint hint =
          switch (read.reset()) {
            case UNKNOWN -> CounterResetHint.UNKNOWN;
            case RESET -> CounterResetHint.RESET;
            case NOT_RESET -> CounterResetHint.NOT_RESET;
            case GAUGE -> CounterResetHint.GAUGE;
          };
      var layout = stored(read.layout());
      return switch (read) {
        case NativeHistogram.Integers integers ->
            new IntegerHistogram(
                layout,
                hint,
                integers.count(),
                integers.zeroCount(),
                integers.sumBits(),
                deltas(integers.positive()),
                deltas(integers.negative()));
        case NativeHistogram.Floats floats ->
            new FloatHistogram(
                layout,
                hint,
                Double.doubleToRawLongBits(floats.count()),
                Double.doubleToRawLongBits(floats.zeroCount()),
                floats.sumBits(),
                bits(floats.positive()),
                bits(floats.negative()));
      };
    }

    private static io.rafttsdb.storage.model.BucketLayout stored(BucketLayout read) {
      return new io.rafttsdb.storage.model.BucketLayout(
          read.schema(),
          Double.doubleToRawLongBits(read.zeroThreshold()),
          spans(read.positive()),
          spans(read.negative()),
          read.customBounds().stream().mapToLong(Double::doubleToRawLongBits).toArray());
    }

    private static BucketSpans spans(List<BucketLayout.Span> read) {
      return new BucketSpans(
          read.stream().mapToInt(BucketLayout.Span::offset).toArray(),
          read.stream().mapToInt(BucketLayout.Span::length).toArray());
    }

    private static long[] deltas(long[] counts) {
      long[] deltas = counts.clone();
      for (int i = deltas.length - 1; i > 0; i--) {
        deltas[i] -= deltas[i - 1];
      }
      return deltas;
    }

    private static long[] bits(double[] counts) {
      return Arrays.stream(counts).mapToLong(Double::doubleToRawLongBits).toArray();
    }
  }

  /** Writes records of CSV (RFC 4180), which {@link CsvReader} reads. */
  public static final class CsvLine {

    private CsvLine() {}

    /** A record of several lines has all cells quoted, or it could pass for two stray quotes. */
    public static String of(List<String> cells) {
      boolean hasBreak = cells.stream().anyMatch(CsvLine::hasBreak);
      return cells.stream()
          .map(cell -> hasBreak || needsQuotes(cell) ? quoted(cell) : cell)
          .collect(Collectors.joining(","));
    }

    static boolean hasBreak(String text) {
      return hasAny(text, "\r\n");
    }

    private static boolean needsQuotes(String cell) {
      return !cell.equals(cell.strip()) || hasAny(cell, ",\""); // readers strip white space
    }

    private static boolean hasAny(String cell, String characters) {
      for (int i = 0; i < characters.length(); i++) {
        if (cell.indexOf(characters.charAt(i)) >= 0) {
          return true;
        }
      }
      return false;
    }

    private static String quoted(String cell) {
      return '"' + cell.replace("\"", "\"\"") + '"';
    }

    /** Numbers such as {@code -5} and {@code +Inf} are not formulas. */
    private static final Pattern NUMBER = Pattern.compile("[-+]?(\\d[\\d.]*(e[-+]?\\d+)?|Inf)|-");

    /** A formula, or text that looks like an already escaped one. */
    private static final Pattern FORMULA = Pattern.compile("(?s)'*[-=+@\t\r].*");

    private static final String MARK = "'";

    /**
     * Guards against CSV injection: a spreadsheet would evaluate a label value such as {@code
     * =1+1}, but shows it as text after a leading apostrophe.
     */
    public static String spreadsheetCell(String value) {
      return FORMULA.matcher(value).matches() && !NUMBER.matcher(value).matches()
          ? MARK + value
          : value;
    }

    public static String cellValue(String cell) {
      return cell.startsWith(MARK) && FORMULA.matcher(cell).matches() ? cell.substring(1) : cell;
    }
  }
}
