package io.rafttsdb.node.ingest.exposition;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.ingest.BadItem;
import io.rafttsdb.node.ingest.BadRequest;
import io.rafttsdb.node.ingest.exposition.KnownSeries.Bound;
import io.rafttsdb.node.ingest.exposition.LineReader.FloatParts;
import io.rafttsdb.node.text.EpochUnit;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.MetricMetadata.MetricType;
import io.rafttsdb.storage.model.RequestBudget;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A streaming parser that holds one line in memory. It reports a malformed line and continues with
 * the next. Syntax, escapes and the normalization of bucket bounds follow Prometheus 3.5. For one
 * thread.
 */
public final class ExpositionParser {

  public enum Entry {
    SAMPLE,
    FAMILY,
    WRONG
  }

  public record Exemplar(List<Label> labels, long valueBits, @Nullable Long timestampMs) {}

  public record Family(String name, MetricType type, String help, String unit) {

    private static final Family NONE = new Family("", MetricType.UNKNOWN, "", "");
  }

  private static final byte[] METRIC_NAME = Labels.METRIC_NAME.getBytes(UTF_8);

  /** Memory of a label without its text: an object, two arrays, and its places in two lists. */
  private static final int LABEL_BYTES = 128;

  private final BudgetScope meter;
  private final LineReader line;
  private final boolean isOpenMetrics;
  private final @Nullable EpochUnit statedUnit;

  private Family open = Family.NONE;
  private Family described = Family.NONE;
  private boolean hasEnd;
  private boolean isOver;

  // The last valid timestamp and its text, which the lines of one scrape repeat.
  private @Nullable Long lastMs;
  private byte[] lastTime = {};

  // The last sample.
  private final List<Label> labels = new ArrayList<>();
  private long valueBits;
  private @Nullable Long timestampMs;
  private @Nullable Exemplar exemplar;
  private String problem = "";

  /** Reads to the end, and does not close. */
  public ExpositionParser(InputStream in, ExpositionFormat format) {
    this(in, format, format.unit());
  }

  /** For timestamps in a unit other than the format's. */
  public ExpositionParser(InputStream in, ExpositionFormat format, EpochUnit unit) {
    this(in, format, unit, RequestBudget.UNLIMITED);
  }

  /** Charges the current line to a budget, and checks its deadline. */
  public ExpositionParser(
      InputStream in, ExpositionFormat format, EpochUnit unit, RequestBudget budget) {
    this.meter = new BudgetScope(budget);
    this.line = new LineReader(in, meter);
    this.isOpenMetrics = format == ExpositionFormat.OPEN_METRICS;
    this.statedUnit = unit == format.unit() ? null : unit;
  }

  /** Goes to the next entry; null at the end. */
  public @Nullable Entry next() throws IOException {
    return next(null);
  }

  /** With {@code series}, a sample's labels go there, and {@link #labels} means nothing. */
  public @Nullable Entry next(@Nullable KnownSeries series) throws IOException {
    Entry found = null;
    while (found == null && line.next()) {
      try {
        found = line(series);
      } catch (BadItem e) {
        found = wrong("line " + line.number() + ": " + e.getMessage());
      }
    }
    if (found != null || isOver) {
      return found;
    }
    if (isOpenMetrics && !hasEnd) {
      hasEnd = true;
      return wrong("expected # EOF at the end, found none: the text may be cut off");
    }
    isOver = true;
    return open(Family.NONE);
  }

  private Entry wrong(String text) {
    problem = text;
    return Entry.WRONG;
  }

  private @Nullable Entry line(@Nullable KnownSeries series) throws BadItem {
    if (line.isTooLong()) {
      throw new BadItem("expected at most " + LineReader.LINE_BYTES_MAX + " bytes, found more");
    }
    if (hasEnd) {
      line.skipBlanks();
      if (line.hasMore()) {
        throw new BadItem("expected nothing after # EOF");
      }
      return null; // editors leave trailing blank lines
    }
    if (!isOpenMetrics) {
      line.skipBlanks();
    }
    if (!line.hasMore()) {
      if (isOpenMetrics) {
        throw new BadItem("empty lines are not allowed in OpenMetrics");
      }
      return null;
    }
    return line.peek() == '#' ? comment() : sample(series);
  }

  private @Nullable Entry comment() throws BadItem {
    if (line.number() == 1 && !line.isEnded() && line.has('\r')) {
      throw new BadItem("expected lines that end with a line feed, found carriage returns alone");
    }
    line.expect('#', "before a comment");
    boolean isSpaced = line.skip(' ') || (!isOpenMetrics && line.skip('\t'));
    line.skipBlanks();
    String keyword = isSpaced ? line.word() : "";
    switch (keyword) {
      case "TYPE", "HELP" -> {
        return describe(keyword);
      }
      case "UNIT" -> {
        return isOpenMetrics ? describe(keyword) : null;
      }
      case "EOF" -> {
        hasEnd = isOpenMetrics && !line.hasMore();
      }
      default -> {}
    }
    if (isOpenMetrics && !hasEnd) {
      throw new BadItem("expected # TYPE, # HELP, # UNIT or # EOF");
    }
    return null;
  }

  private @Nullable Entry describe(String keyword) throws BadItem {
    line.skipBlanks();
    String name = new String(line.peek() == '"' ? line.quoted() : line.name(true), UTF_8);
    if (name.isEmpty()) {
      throw line.wrong("expected a name after # " + keyword);
    }
    boolean isSame = name.equals(open.name);
    Family before = isSame ? open : new Family(name, MetricType.UNKNOWN, "", "");
    if (line.hasMore() && line.peek() != ' ' && line.peek() != '\t') {
      throw line.wrong("expected a space after the name");
    }
    line.skipBlanks();
    Family now =
        switch (keyword) {
          case "TYPE" -> new Family(name, type(), before.help, before.unit);
          case "HELP" -> new Family(name, before.type, line.rest(isOpenMetrics), before.unit);
          default -> new Family(name, before.type, before.help, unit(name));
        };
    if (isSame) {
      open = now;
      return null;
    }
    return open(now);
  }

  /** Starts a new family, and emits the previous one if there was one. */
  private @Nullable Entry open(Family next) {
    described = open;
    open = next;
    return described.equals(Family.NONE) ? null : Entry.FAMILY;
  }

  private MetricType type() throws BadItem {
    String text = line.word();
    MetricType type =
        switch (text) {
          case "counter" -> MetricType.COUNTER;
          case "gauge" -> MetricType.GAUGE;
          case "histogram" -> MetricType.HISTOGRAM;
          case "summary" -> MetricType.SUMMARY;
          case "untyped" -> isOpenMetrics ? null : MetricType.UNKNOWN;
          case "unknown" -> isOpenMetrics ? MetricType.UNKNOWN : null;
          case "gaugehistogram" -> isOpenMetrics ? MetricType.GAUGEHISTOGRAM : null;
          case "info" -> isOpenMetrics ? MetricType.INFO : null;
          case "stateset" -> isOpenMetrics ? MetricType.STATESET : null;
          default -> null;
        };
    line.skipBlanks();
    if (type == null || line.hasMore()) {
      throw new BadItem("expected a metric type, found \"" + text + line.rest(false) + "\"");
    }
    return type;
  }

  private String unit(String name) throws BadItem {
    String unit = line.rest(false);
    if (!unit.isEmpty() && !name.endsWith("_" + unit)) {
      throw new BadItem("expected the unit \"" + unit + "\" at the end of \"" + name + "\"");
    }
    return unit;
  }

  private Entry sample(@Nullable KnownSeries series) throws BadItem {
    exemplar = null;
    timestampMs = null;
    if (series == null) {
      int _ = readSeries();
    } else {
      recallOrRead(series);
    }
    line.skipBlanks();
    valueBits = line.valueBits();
    line.skipBlanks();
    if (line.hasMore() && line.peek() != '#') {
      readTimestamp();
      line.skipBlanks();
    }
    if (isOpenMetrics && line.peek() == '#') {
      exemplar = readExemplar();
    }
    if (line.hasMore()) {
      throw line.wrong("expected the end of the line");
    }
    return Entry.SAMPLE;
  }

  /** A text is remembered only if the parser has read exactly that, so a wrong guess is a miss. */
  private void recallOrRead(KnownSeries series) throws BadItem {
    int start = line.position();
    int guessedEnd = line.seriesEnd();
    if (series.recall(bound(), line.bytes(), start, guessedEnd)) {
      line.moveTo(guessedEnd);
      return;
    }
    int end = readSeries();
    series.set(labels);
    if (end == guessedEnd) {
      series.remember(bound(), line.bytes(), start, end);
    }
  }

  /** Reads a name and labels, and returns where they end. */
  private int readSeries() throws BadItem {
    labels.clear();
    byte[] name = line.name(true);
    if (name.length > 0) {
      labels.add(new Label(METRIC_NAME, name));
    }
    int end = line.position();
    line.skipBlanks();
    if (line.peek() == '{') {
      readLabels(labels, name.length > 0);
      end = line.position();
    }
    if (labels.isEmpty() || !Arrays.equals(labels.getFirst().name, METRIC_NAME)) {
      throw line.wrong("expected the name of a metric");
    }
    return end;
  }

  private void readTimestamp() throws BadItem {
    if (!line.skipWord(lastTime)) {
      int start = line.position();
      lastMs =
          statedUnit != null
              ? FloatParts.since1970(line.word(), statedUnit)
              : isOpenMetrics ? line.secondsAsMs() : FloatParts.millis(line.word());
      lastTime = Arrays.copyOfRange(line.bytes(), start, line.position());
    }
    timestampMs = lastMs;
  }

  /**
   * Reads labels in braces. If the metric has no name yet, a quoted string without a value is its
   * name.
   */
  private void readLabels(List<Label> to, boolean hasName) throws BadItem {
    line.expect('{', "before labels");
    boolean isNamed = hasName;
    line.skipBlanks();
    while (!line.skip('}')) {
      meter.fill(LABEL_BYTES);
      boolean isQuoted = line.peek() == '"';
      byte[] name = isQuoted ? line.quoted() : line.name(false);
      if (name.length == 0) {
        throw line.wrong("expected the name of a label");
      }
      line.skipBlanks();
      if (line.skip('=')) {
        line.skipBlanks();
        to.add(new Label(name, normalized(name, line.quoted())));
      } else if (isQuoted && !isNamed) {
        to.addFirst(new Label(METRIC_NAME, name));
        isNamed = true;
      } else {
        throw line.wrong("expected = after the name of a label");
      }
      line.skipBlanks();
      if (!line.skip(',') && line.peek() != '}') {
        throw line.wrong("expected , or } after a label");
      }
      line.skipBlanks();
    }
  }

  private byte[] normalized(byte[] name, byte[] value) {
    return bound().isLabel(name)
        ? FloatParts.bound(new String(value, UTF_8)).getBytes(UTF_8)
        : value;
  }

  private Bound bound() {
    return open.type == MetricType.HISTOGRAM
        ? Bound.BUCKET
        : open.type == MetricType.SUMMARY ? Bound.QUANTILE : Bound.NONE;
  }

  private Exemplar readExemplar() throws BadItem {
    line.expect('#', "before an exemplar");
    line.skipBlanks();
    List<Label> of = new ArrayList<>();
    readLabels(of, true);
    line.skipBlanks();
    long bits = line.valueBits();
    line.skipBlanks();
    Long atMs = line.hasMore() ? (Long) FloatParts.seconds(line.word()) : null;
    line.skipBlanks();
    return new Exemplar(List.copyOf(of), bits, atMs);
  }

  /** Labels of the current sample, the name first. Not checked for duplicates. */
  public List<Label> labels() {
    return labels;
  }

  public long valueBits() {
    return valueBits;
  }

  public @Nullable Long timestampMs() {
    return timestampMs;
  }

  public @Nullable Exemplar exemplar() {
    return exemplar;
  }

  public Family family() {
    return described;
  }

  public long lineNumber() {
    return line.number();
  }

  /** The error of a {@link Entry#WRONG} entry, with its line number. */
  public String problem() {
    return problem;
  }

  /** The text formats that Prometheus scrapes. */
  public enum ExpositionFormat {
    /** Versions 0.0.4 and 1.0.0: timestamps in milliseconds, no exemplars. */
    TEXT("text/plain", EpochUnit.MILLISECONDS),
    /** OpenMetrics 1.0: timestamps in seconds, exemplars, {@code # EOF} at the end. */
    OPEN_METRICS("application/openmetrics-text", EpochUnit.SECONDS);

    private static final Pattern CHARSET =
        Pattern.compile(";\\s*charset\\s*=\\s*\"?([^\\s;\"]+)", Pattern.CASE_INSENSITIVE);

    private final String media;
    private final EpochUnit unit;

    ExpositionFormat(String media, EpochUnit unit) {
      this.media = media;
      this.unit = unit;
    }

    public EpochUnit unit() {
      return unit;
    }

    /**
     * The format for a Content-Type: {@link #TEXT} if that is missing, null if it is unsupported.
     */
    public static @Nullable ExpositionFormat of(@Nullable String contentType) {
      if (contentType == null || contentType.isBlank()) {
        return TEXT;
      }
      String media = contentType.split(";", 2)[0].trim().toLowerCase(Locale.ROOT);
      for (ExpositionFormat format : values()) {
        if (format.media.equals(media)) {
          return format;
        }
      }
      return null;
    }

    /** The charset of a Content-Type; null if it has none. */
    static @Nullable Charset charset(@Nullable String contentType) throws BadRequest {
      Matcher stated = CHARSET.matcher(contentType == null ? "" : contentType);
      if (!stated.find()) {
        return null;
      }
      try {
        return Charset.forName(stated.group(1));
      } catch (IllegalArgumentException e) {
        throw BadRequest.unsupported("expected a known charset, got " + contentType);
      }
    }
  }
}
