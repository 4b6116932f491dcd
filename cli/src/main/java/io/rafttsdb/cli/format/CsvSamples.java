package io.rafttsdb.cli.format;

import io.rafttsdb.cli.format.CsvDialect.CsvNumbers;
import io.rafttsdb.cli.format.CsvReader.WrongRecord;
import io.rafttsdb.cli.format.SampleReader.ReadingReport;
import io.rafttsdb.node.text.TextInput.UnreadableText;
import io.rafttsdb.storage.model.Labels;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads CSV: a title record, then the samples. {@code export} writes one column per label (empty if
 * a series lacks it), {@code time} in Unix seconds and {@code value}; other layouts are accepted if
 * they are unambiguous.
 */
public record CsvSamples(LabelChanges changes, Options options) implements SampleReader {

  /** Names of the last two columns. */
  public static final List<String> TAIL = List.of("time", "value");

  /** The value of a staleness marker. */
  public static final String STALE = "stale";

  /** InfluxDB's annotation rows, above the header of each table. */
  private static final List<String> ANNOTATIONS = List.of("#group", "#datatype", "#default");

  @Override
  public void read(InputStream in, Sink sink, ReadingReport report) throws IOException {
    byte[] start = in.readNBytes(TextFile.SHOWN_BYTES);
    try {
      CsvDialect dialect = CsvDialect.of(start, options);
      if (!changes.setsMetricName() && !dialect.columns().haveMetricName()) {
        throw unnamed();
      }
      dialect.describe(report, options);
      read(new SequenceInputStream(new ByteArrayInputStream(start), in), dialect, sink, report);
    } catch (IllegalArgumentException e) {
      throw new UnreadableText(String.valueOf(e.getMessage()), e);
    }
  }

  private void read(InputStream in, CsvDialect dialect, Sink sink, ReadingReport report)
      throws IOException {
    CsvReader reader = new CsvReader(in, dialect.separator(), cells -> isSample(cells, dialect));
    CsvColumns columns = dialect.columns();
    Consumer<Exception> wrong = problem -> report.wrong(reader.line(), problem.getMessage());
    long record = 0;
    for (List<String> cells = List.of(); cells != null; ) {
      record++;
      try {
        cells = reader.next();
        if (cells == null || record <= dialect.passed() || isNone(cells, dialect)) {
          continue;
        }
        List<String> header = CsvDialect.header(cells);
        if (header.equals(dialect.columns().header())) {
          columns = dialect.columns(); // concatenated files
        } else if (CsvColumns.isInfluxDbHeader(header) && !isSample(cells, dialect)) {
          columns = newTable(header);
        } else {
          take(cells, dialect, columns, sink, wrong);
        }
      } catch (WrongRecord | IllegalArgumentException e) {
        wrong.accept(e);
      }
    }
  }

  private static boolean isNone(List<String> cells, CsvDialect dialect) {
    return CsvReader.isEmpty(cells)
        || (ANNOTATIONS.contains(cells.getFirst()) && !isSample(cells, dialect));
  }

  private CsvColumns newTable(List<String> header) throws IOException {
    try {
      return CsvColumns.of(header, List.of(), options);
    } catch (IllegalArgumentException e) {
      throw new UnreadableText("a second table begins in the text: " + e.getMessage(), e);
    }
  }

  private static boolean isSample(List<String> cells, CsvDialect dialect) {
    CsvColumns columns = dialect.columns();
    if (CsvDialect.withoutEnd(cells).size() != columns.header().size()) {
      return false;
    }
    try {
      long _ = dialect.timestampMs(columns, cells);
      return columns.values().keySet().stream().map(cells::get).allMatch(CsvNumbers::isLikeNumber);
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  private void take(
      List<String> record,
      CsvDialect dialect,
      CsvColumns columns,
      Sink sink,
      Consumer<Exception> wrong)
      throws IOException {
    int count = columns.header().size();
    List<String> cells =
        record.size() > count && CsvReader.isEmpty(record.subList(count, record.size()))
            ? record.subList(0, count)
            : record;
    if (cells.size() != count) {
      throw new IllegalArgumentException("expected " + count + " cells, got " + cells.size());
    }
    long timestampMs = dialect.timestampMs(columns, cells);
    for (Map.Entry<Integer, Labels> value : columns.values().entrySet()) {
      String cell = cells.get(value.getKey());
      if (!cell.isEmpty() || columns.values().size() == 1) {
        try {
          long bits = dialect.numbers().bits(cell);
          sink.take(series(cells, columns, value.getValue()), timestampMs, bits);
        } catch (IllegalArgumentException e) {
          wrong.accept(e);
        }
      }
    }
  }

  private Labels series(List<String> cells, CsvColumns columns, Labels ofColumn) {
    Labels.Builder labels = ofColumn.toBuilder();
    columns.labels().forEach((i, name) -> labels.set(name, CsvLine.cellValue(cells.get(i))));
    if (!columns.names().isEmpty()) {
      labels.set(
          Labels.METRIC_NAME, String.join("_", columns.names().stream().map(cells::get).toList()));
    }

    Labels series = changes.on(labels.build());
    if (series.metricName().isEmpty()) {
      throw unnamed();
    }
    return series;
  }

  private static IllegalArgumentException unnamed() {
    return new IllegalArgumentException(
        "expected the metric's name in a column __name__; --label __name__=NAME sets"
            + " it for all rows");
  }

  /**
   * The user's options for a CSV text; null or empty means inferred. With {@code seriesLabel}, the
   * header of value columns become values of that label. {@code timeFormat} is the word of an
   * {@link io.rafttsdb.node.text.EpochUnit} or a date pattern; the zone defaults to UTC.
   */
  public record Options(
      List<String> columns,
      @Nullable String seriesLabel,
      String unit,
      @Nullable Character decimalMark,
      @Nullable String timeFormat,
      @Nullable ZoneId zone) {

    public static final Options NONE = new Options(List.of(), null, "", null, null, null);

    public Options {
      columns = List.copyOf(columns);
    }
  }
}
