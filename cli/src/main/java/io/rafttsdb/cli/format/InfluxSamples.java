package io.rafttsdb.cli.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.cli.format.SampleReader.ReadingReport;
import io.rafttsdb.node.ingest.influx.PointReader;
import io.rafttsdb.node.text.TextInput;
import io.rafttsdb.storage.model.Labels;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.CharacterCodingException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads InfluxDB's line protocol, with the comments in which {@code influx_inspect export} names
 * the database. For one text.
 */
public final class InfluxSamples implements SampleReader {

  /** InfluxDB's own limit on a string is 64 KiB. */
  private static final int LINE_BYTES_MAX = 1 << 20;

  private static final String DATABASE = "# CONTEXT-DATABASE:";
  private static final String POLICY = "# CONTEXT-RETENTION-POLICY:";

  private final LabelChanges changes;
  private final Options options;
  private String database = "";
  private PointReader points;
  private PointReader.@Nullable Values previous;
  private long lineNumber;
  private long stringFields;

  /** As for {@link PointReader}. A bucket replaces the text's databases. */
  public record Options(String bucket, String precision, String bucketLabel) {}

  public InfluxSamples(LabelChanges changes, Options options) {
    this.changes = changes;
    this.options = options;
    this.points = reader(options, "", "");
  }

  private static PointReader reader(Options options, String database, String policy) {
    return new PointReader(
        options.bucket.isEmpty() ? database : "",
        policy,
        options.bucket,
        options.precision,
        options.bucketLabel);
  }

  @Override
  public void read(InputStream in, Sink sink, ReadingReport report) throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    for (; appendLine(in, line); line.reset()) {
      String text = line.toString(UTF_8).strip();
      if (text.startsWith(DATABASE)) {
        database = text.substring(DATABASE.length()).strip();
        points = reader(options, database, "");
      } else if (text.startsWith(POLICY)) {
        points = reader(options, database, text.substring(POLICY.length()).strip());
      } else if (!text.isEmpty()
          && !text.startsWith("#")
          && !text.startsWith("CREATE DATABASE ")
          && !text.startsWith("CREATE RETENTION POLICY ")) {
        readPoint(in, line, sink, report);
      }
    }
    if (stringFields > 0) {
      report.note("fields that are left out because they are no numbers: " + stringFields);
    }
    if (database.isEmpty() && options.bucket.isEmpty()) {
      report.note(
          "warning: the text names no database. To give it the labels of live writes, pass --influx-bucket NAME or --external-label db=NAME");
    }
  }

  private void readPoint(
      InputStream in, ByteArrayOutputStream line, Sink sink, ReadingReport report)
      throws IOException {
    long first = lineNumber;
    PointReader.Line read = parse(line);
    while (read instanceof PointReader.Unfinished && appendUpToQuote(in, line)) {
      read = parse(line);
    }
    String lines = first == lineNumber ? "" : " (up to line " + lineNumber + ")";
    switch (read) {
      case PointReader.Values values when collides(values) ->
          report.wrong(
              first, "its series already has a point in this millisecond, and stores only one");
      case PointReader.Values values -> {
        previous = values;
        stringFields += values.stringFields();
        for (Map.Entry<Labels, Double> each : values.bySeries().entrySet()) {
          sink.take(
              changes.on(each.getKey()),
              values.timestampMs(),
              Double.doubleToRawLongBits(each.getValue()));
        }
      }
      case PointReader.Unfinished _ ->
          report.wrong(first, "expected a quote at the end of a string" + lines);
      case PointReader.Wrong(String problem) -> report.wrong(first, problem + lines);
    }
  }

  private PointReader.Line parse(ByteArrayOutputStream line) {
    if (line.size() > LINE_BYTES_MAX) {
      return new PointReader.Wrong("it exceeds the limit of " + LINE_BYTES_MAX + " bytes");
    }
    try {
      return points.read(
          TextInput.decode(line.toByteArray(), 0, line.size()).stripLeading().getBytes(UTF_8));
    } catch (CharacterCodingException e) {
      return new PointReader.Wrong("expected UTF-8; name another encoding with --encoding");
    }
  }

  /** An equal value would pass for a repeat. An export has each series' points in a row. */
  private boolean collides(PointReader.Values point) {
    return previous != null
        && previous.timestampMs() == point.timestampMs()
        && previous.extraNanos() != point.extraNanos()
        && !point.bySeries().isEmpty()
        && previous.bySeries().keySet().containsAll(point.bySeries().keySet());
  }

  private boolean appendUpToQuote(InputStream in, ByteArrayOutputStream text) throws IOException {
    for (ByteArrayOutputStream line = new ByteArrayOutputStream();
        appendLine(in, line);
        line.reset()) {
      line.writeTo(text);
      if (text.size() > LINE_BYTES_MAX || line.toString(UTF_8).contains("\"")) {
        return true;
      }
    }
    return false;
  }

  /** False at the end of the text. Keeps only a byte beyond the limit. */
  private boolean appendLine(InputStream in, ByteArrayOutputStream line) throws IOException {
    for (int next = in.read(); next >= 0; next = next == '\n' ? -1 : in.read()) {
      if (line.size() <= LINE_BYTES_MAX) {
        line.write(next);
      }
    }
    lineNumber += line.size() > 0 ? 1 : 0;
    return line.size() > 0;
  }
}
