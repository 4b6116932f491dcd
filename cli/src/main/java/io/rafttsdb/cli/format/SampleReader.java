package io.rafttsdb.cli.format;

import static java.util.Objects.requireNonNullElse;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.exc.StreamReadException;
import io.rafttsdb.node.ingest.exposition.ExpositionParser;
import io.rafttsdb.node.ingest.exposition.ExpositionParser.ExpositionFormat;
import io.rafttsdb.node.ingest.exposition.ExpositionParser.Family;
import io.rafttsdb.node.text.EpochUnit;
import io.rafttsdb.node.text.TextInput;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Samples;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

@FunctionalInterface
public interface SampleReader {

  @FunctionalInterface
  interface Sink {

    void take(Labels series, long timestampMs, long valueBits) throws IOException;

    /**
     * A sample that replaces an earlier one of exactly the same time, as a point in InfluxDB does.
     * Only one of the same {@code origin} is, since different ones may get equal labels.
     */
    default void overwrite(
        Labels series, List<String> origin, long timestampMs, int extraNanos, long valueBits)
        throws IOException {
      take(series, timestampMs, valueBits);
    }
  }

  /** Passes the valid samples of a UTF-8 text to the sink, and reports the rest. */
  void read(InputStream in, Sink sink, ReadingReport report) throws IOException;

  /** How a text was interpreted, and what may be wrong with it. Not thread-safe. */
  public static final class ReadingReport {

    private static final int REPORTED_MAX = 10;
    private static final int LENGTH_MAX = 1 << 10;

    /** Present-day seconds, misread as milliseconds, fall before this (February 1970). */
    private static final long WEEKS_END_MS = 4_300_000_000L;

    /** March 1973. From here on, a number's magnitude identifies its unit. */
    private static final long UNSURE_END_MS = 100_000_000_000L;

    /** Most metric descriptions kept; their number does not grow with that of the samples. */
    private static final int FAMILIES_MAX = 20_000;

    private final List<String> wrong = new ArrayList<>();
    private final List<String> notes = new ArrayList<>();
    private final Map<String, Family> families = new LinkedHashMap<>();
    private final Map<String, Long> leftOut = new LinkedHashMap<>();
    private long wrongCount;
    private @Nullable EpochUnit assumedUnit;
    private @Nullable EpochUnit meantUnit;
    private boolean hasNeighbours;
    private @Nullable String doubt;
    private long oldestMs = Long.MAX_VALUE;
    private long newestMs = Long.MIN_VALUE;
    private long futureCount;
    private long nanCount;
    private long firstFutureMs;

    /** Records an interpretation that the user may want to know about. */
    void note(String note) {
      notes.add(printable(note));
    }

    /** Counts valid items that can't be stored. {@code kind} is one of a few fixed texts. */
    void leaveOut(String kind) {
      leftOut.merge(kind, 1L, Long::sum);
    }

    /** A line for each kind of valid item that can't be stored. */
    public List<String> leftOut() {
      return leftOut.entrySet().stream()
          .map(each -> each.getKey() + ": " + each.getValue())
          .toList();
    }

    void wrong(long line, @Nullable String problem) {
      wrong("line " + line + ": " + problem);
    }

    void wrong(String problem) {
      wrongCount++;
      if (wrong.size() < REPORTED_MAX) {
        wrong.add(printable(problem));
      }
    }

    /** Records that timestamps are numbers whose unit the user did not give. */
    void assume(EpochUnit unit) {
      assumedUnit = unit;
    }

    void family(Family family) {
      if (families.size() < FAMILIES_MAX || families.containsKey(family.name())) {
        families.put(family.name(), family);
      } else {
        leaveOut("descriptions that are left out, beyond those of " + FAMILIES_MAX + " metrics");
      }
    }

    /** Keeps the families of these metrics, whose names may have suffixes such as _total. */
    void keepFamiliesOf(NavigableSet<String> metrics) {
      families
          .keySet()
          .removeIf(name ->
              !metrics.contains(name)
                  && !requireNonNullElse(metrics.ceiling(name + "_"), "").startsWith(name + "_"));
    }

    /** The last description of each metric family. */
    public List<Family> families() {
      return List.copyOf(families.values());
    }

    /** Null if no unit had to be assumed. */
    public @Nullable EpochUnit assumedUnit() {
      return assumedUnit;
    }

    /** How many of the timestamps given to {@link #see} were after its {@code nowMs}. */
    public long futureCount() {
      return futureCount;
    }

    public long firstFutureMs() {
      return firstFutureMs;
    }

    public void seeValue(long bits) {
      nanCount += bits != Samples.STALE && Double.isNaN(Double.longBitsToDouble(bits)) ? 1 : 0;
    }

    public List<String> notes() {
      List<String> all = new ArrayList<>(notes);
      if (nanCount > 0) {
        all.add(
            "warning: samples that are NaN, and make sums NaN: "
                + nanCount
                + ". Text dumps write stale markers so; blocks and VictoriaMetrics's JSON lines keep them");
      }
      return all;
    }

    public long wrongCount() {
      return wrongCount;
    }

    /** The first ten wrong lines, each with its number. */
    public List<String> wrong() {
      return List.copyOf(wrong);
    }

    /**
     * Checks a timestamp for a wrong unit. Seconds misread as milliseconds fall in the first weeks
     * of 1970; such times may be right only if the text has others from around those weeks.
     */
    public void see(long timestampMs, long nowMs) {
      if (timestampMs > nowMs) {
        firstFutureMs = futureCount == 0 ? timestampMs : firstFutureMs;
        futureCount++;
        return;
      }
      EpochUnit unit = assumedUnit;
      if (unit == null || timestampMs >= UNSURE_END_MS) {
        return;
      }
      Optional<String> found = timestampMs < 0 ? Optional.empty() : unit.doubt(timestampMs, nowMs);
      if (found.isPresent()) {
        meantUnit = unit.meant(timestampMs, nowMs).orElse(null);
        doubt = doubt == null ? found.get() : doubt;
        oldestMs = Math.min(oldestMs, timestampMs);
        newestMs = Math.max(newestMs, timestampMs);
      } else {
        hasNeighbours |= timestampMs < 0 || timestampMs >= WEEKS_END_MS;
      }
    }

    /** The problem with the first suspect timestamp; empty if all are plausible. */
    public Optional<String> doubt() {
      return hasNeighbours ? Optional.empty() : Optional.ofNullable(doubt);
    }

    /** The sentence that follows a complaint about times. */
    public String remedy() {
      return ". Set the unit with --time-format"
          + (meantUnit == null ? "" : " " + meantUnit.word());
    }

    public long oldestMs() {
      return oldestMs;
    }

    public long newestMs() {
      return newestMs;
    }

    /** Escapes and truncates untrusted text, so that it can't control or flood a terminal. */
    public static String printable(String text) {
      String cut = text.length() > LENGTH_MAX ? text.substring(0, LENGTH_MAX) + "..." : text;
      StringBuilder printable = new StringBuilder(cut.length());
      for (int i = 0; i < cut.length(); i++) {
        char c = cut.charAt(i);
        if (Character.isISOControl(c)) {
          printable.append("\\x").append(HexFormat.of().toHexDigits((byte) c));
        } else {
          printable.append(c);
        }
      }
      return printable.toString();
    }
  }

  /**
   * Reads the Prometheus text format or OpenMetrics; samples without a time get {@code defaultMs}.
   */
  public record ExpositionSamples(
      ExpositionFormat format, @Nullable EpochUnit unit, LabelChanges changes, long defaultMs)
      implements SampleReader {

    @Override
    public void read(InputStream in, Sink sink, ReadingReport report) throws IOException {
      if (unit == null) {
        report.assume(format.unit());
      }
      long timeless = 0;
      NavigableSet<String> selected = new TreeSet<>();
      ExpositionParser parser =
          new ExpositionParser(in, format, unit == null ? format.unit() : unit);
      ParsedSeries series = new ParsedSeries(ParsedSeries.BYTES_MAX);
      for (ExpositionParser.Entry entry = parser.next(series);
          entry != null;
          entry = parser.next(series)) {
        switch (entry) {
          case SAMPLE -> {
            String twice = series.duplicate();
            if (twice != null) {
              report.wrong(parser.lineNumber(), "duplicate label name \"" + twice + '"');
              continue;
            }
            Labels source = series.labels();
            if (!changes.takes(source)) {
              continue;
            }
            if (!changes.selector().isAll()) {
              selected.add(source.metricName());
            }
            if (parser.exemplar() != null) {
              report.leaveOut("exemplars that are left out because blocks can't hold them");
            }
            Long statedMs = parser.timestampMs();
            timeless += statedMs == null ? 1 : 0;
            sink.take(
                changes.on(source), statedMs == null ? defaultMs : statedMs, parser.valueBits());
          }
          case FAMILY -> report.family(parser.family());
          case WRONG -> report.wrong(parser.problem());
        }
      }
      if (!changes.selector().isAll()) {
        report.keepFamiliesOf(selected);
      }
      if (timeless > 0) {
        report.note(
            "samples without a timestamp were given "
                + Instant.ofEpochMilli(defaultMs)
                + ": "
                + timeless);
      }
    }
  }

  /** Reads VictoriaMetrics's export: one object per line, times in ms. Holds one line in memory. */
  public record JsonLineSamples(LabelChanges changes) implements SampleReader {

    private static final int SAMPLES_MAX = 1 << 22;
    private static final JsonFactory JSON = new JsonFactory();

    private static final class Numbers {
      private long[] bits = new long[64];
      private int count;

      void add(long number) {
        if (count == SAMPLES_MAX) {
          throw new IllegalArgumentException(
              "the line exceeds the limit of " + SAMPLES_MAX + " samples");
        }
        if (count == bits.length) {
          bits = Arrays.copyOf(bits, 2 * count);
        }
        bits[count++] = number;
      }
    }

    @Override
    public void read(InputStream in, Sink sink, ReadingReport report) throws IOException {
      try (JsonParser json = JSON.createParser(TextInput.reader(in))) {
        try {
          while (json.nextToken() != null) {
            line(json, sink);
          }
        } catch (StreamReadException | IllegalArgumentException e) {
          String problem =
              e instanceof StreamReadException wrong ? wrong.getOriginalMessage() : e.getMessage();
          report.wrong(
              json.currentLocation().getLineNr(), problem + "; the rest of the input was not read");
        }
      }
    }

    /** Throws an IllegalArgumentException if the object is not a valid series. */
    private void line(JsonParser json, Sink sink) throws IOException {
      Labels.Builder labels = Labels.EMPTY.toBuilder();
      Numbers values = new Numbers();
      Numbers times = new Numbers();
      expect(json, JsonToken.START_OBJECT);
      while (json.nextToken() != JsonToken.END_OBJECT) {
        String field = json.currentName();
        json.nextToken();
        switch (field) {
          case "metric" -> {
            expect(json, JsonToken.START_OBJECT);
            while (json.nextToken() != JsonToken.END_OBJECT) {
              String name = json.currentName();
              json.nextToken();
              expect(json, JsonToken.VALUE_STRING);
              labels.set(name, json.getText());
            }
          }
          case "values" -> {
            expect(json, JsonToken.START_ARRAY);
            while (json.nextToken() != JsonToken.END_ARRAY) {
              values.add(
                  json.currentToken() == JsonToken.VALUE_NULL
                      ? Samples.STALE
                      : Double.doubleToRawLongBits(value(json)));
            }
          }
          case "timestamps" -> {
            expect(json, JsonToken.START_ARRAY);
            while (json.nextToken() != JsonToken.END_ARRAY) {
              expect(json, JsonToken.VALUE_NUMBER_INT);
              times.add(json.getLongValue());
            }
          }
          default -> json.skipChildren();
        }
      }
      Labels source = labels.build();
      if (!changes.takes(source)) {
        return;
      }
      Labels series = changes.on(source);
      if (series.metricName().isEmpty() || values.count != times.count) {
        throw new IllegalArgumentException(
            "expected the name of a metric and a time for each value, found "
                + series
                + " with "
                + values.count
                + " values and "
                + times.count
                + " times");
      }
      for (int i = 0; i < times.count; i++) {
        sink.take(series, times.bits[i], values.bits[i]);
      }
    }

    private static void expect(JsonParser json, JsonToken token) {
      if (json.currentToken() != token) {
        throw new IllegalArgumentException(
            "expected {\"metric\":{...},\"values\":[...],\"timestamps\":[...]}, found "
                + json.currentToken());
      }
    }

    /**
     * NaN and the infinities are written as strings. A null is a stale marker, since
     * VictoriaMetrics stores no other NaN.
     */
    private static double value(JsonParser json) throws IOException {
      return switch (json.currentToken()) {
        case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> json.getDoubleValue();

        case VALUE_STRING ->
            switch (json.getText()) {
              case "Infinity" -> Double.POSITIVE_INFINITY;
              case "-Infinity" -> Double.NEGATIVE_INFINITY;
              case "NaN" -> Double.NaN;
              default ->
                  throw new IllegalArgumentException(
                      "expected a number, found \"" + json.getText() + "\"");
            };
        default ->
            throw new IllegalArgumentException("expected a number, found " + json.currentToken());
      };
    }
  }
}
