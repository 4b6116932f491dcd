package io.rafttsdb.node.ingest.influx;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.ingest.BadRequest;
import io.rafttsdb.node.ingest.Refusals;
import io.rafttsdb.node.ingest.influx.LineParser.Point.Field;
import io.rafttsdb.node.ingest.influx.LineParser.Point.Tag;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the <a href="https://docs.influxdata.com/influxdb/v2/reference/syntax/line-protocol/">line
 * protocol</a>:
 *
 * <pre>
 *   measurement[,tag=value]... field=value[,field=value]... [timestamp]
 * </pre>
 *
 * For one thread.
 */
final class LineParser {

  /** Bytes of measurement and tags, which each field's series bears; InfluxDB's own limit. */
  static final int KEY_BYTES_MAX = 65_535;

  /** Characters of a wrong value that are told. */
  private static final int EXCERPT_MAX = 40;

  /** What PowerShell and Windows' editors begin a text with. */
  private static final byte[] BYTE_ORDER_MARK = {(byte) 0xef, (byte) 0xbb, (byte) 0xbf};

  private final byte[] text;
  private final Precision precision;
  private int at;
  private int line = 1;

  /** Nobody writes to the text meanwhile. */
  LineParser(byte[] text, Precision precision) {
    this.text = text;
    this.precision = precision;
    int mark = BYTE_ORDER_MARK.length;
    boolean isMarked =
        text.length >= mark && Arrays.equals(text, 0, mark, BYTE_ORDER_MARK, 0, mark);
    this.at = isMarked ? mark : 0;
  }

  private static final class WrongLine extends Exception {
    private static final long serialVersionUID = 1L;

    WrongLine(String message) {
      super(message, null, false, false);
    }
  }

  /** The next line's, or null at the end; wrong lines before it are told and left out. */
  @Nullable Point next(Refusals refusals) {
    while (at < text.length) {
      skipBlanks();
      int begun = line;
      try {
        Point point = isLineEnd() || text[at] == '#' ? null : point();
        skipLine();
        if (point != null) {
          return point;
        }
      } catch (WrongLine e) {
        refusals.addOne("unable to parse line " + begun + ": " + e.getMessage());
        skipLine();
      }
    }
    return null;
  }

  private Point point() throws WrongLine {
    int start = at;
    byte[] measurement = name("a measurement", false);
    List<Tag> tags = new ArrayList<>();
    while (isNext(',')) {
      byte[] name = name("the name of a tag", true);
      expect('=', "after the name of the tag " + excerpt(name));
      byte[] value = word(false);
      if (value.length > 0) {
        tags.add(new Tag(name, value));
      }
    }
    if (at - start > KEY_BYTES_MAX) {
      throw new WrongLine(
          "expected a measurement and tags of at most "
              + KEY_BYTES_MAX
              + " bytes, found "
              + (at - start));
    }
    expect(' ', "and fields after " + excerpt(measurement) + " and its tags");
    skipBlanks();
    List<Field> fields = new ArrayList<>();
    do {
      byte[] name = name("the name of a field", true);
      expect('=', "after the name of the field " + excerpt(name));
      Double value = value(name);
      if (value != null) {
        fields.add(new Field(name, value));
      }
    } while (isNext(','));
    return new Point(measurement, tags, fields, timestampMs());
  }

  private @Nullable Long timestampMs() throws WrongLine {
    skipBlanks();
    if (isLineEnd()) {
      return null;
    }
    String time = plain();
    skipBlanks();
    try {
      if (isLineEnd()) {
        return precision.millis(Long.parseLong(time));
      }
    } catch (NumberFormatException e) {
      // told below
    }
    throw new WrongLine("expected a whole number as time at the end, found " + excerpt(time));
  }

  /** A field's number, or null where it is a text. Agents send numbers as texts, too. */
  private @Nullable Double value(byte[] name) throws WrongLine {
    if (isNext('"')) {
      String quoted = quoted(name);
      return isNumber(quoted) ? number(quoted, name) : null;
    }
    String word = plain();
    return switch (word) {
      case "t", "T", "true", "True", "TRUE" -> 1.0;
      case "f", "F", "false", "False", "FALSE" -> 0.0;
      default -> {
        boolean isWhole = word.endsWith("i") || word.endsWith("u");
        yield number(isWhole ? word.substring(0, word.length() - 1) : word, name);
      }
    };
  }

  private static double number(String word, byte[] name) throws WrongLine {
    try {
      double value = isNumber(word) ? Double.parseDouble(word) : Double.NaN;
      if (Double.isFinite(value)) {
        return value;
      }
    } catch (NumberFormatException e) {
      // told below
    }
    throw new WrongLine(
        "expected a number, true, false or a text in quotes for the field "
            + excerpt(name)
            + ", found "
            + excerpt(word));
  }

  private static boolean isNumber(String word) {
    boolean isPlain = !word.isEmpty();
    for (int i = 0; i < word.length() && isPlain; i++) {
      char c = word.charAt(i);
      isPlain = (c >= '0' && c <= '9') || "+-.eE".indexOf(c) >= 0;
    }
    return isPlain;
  }

  /** A text after its opening quote; it may go over several lines. */
  private String quoted(byte[] name) throws WrongLine {
    int start = at;
    int lines = 0;
    for (int i = at; i < text.length; i++) {
      if (text[i] == '"') {
        at = i + 1;
        line += lines;
        return new String(text, start, i - start, UTF_8);
      }
      lines += text[i] == '\n' ? 1 : 0;
      i += text[i] == '\\' ? 1 : 0; // of the next byte nothing is meant
    }
    throw new WrongLine("expected a quote at the end of the field " + excerpt(name));
  }

  /** What stands up to a comma, a blank or the line's end, without escapes. */
  private String plain() {
    int start = at;
    while (!isLineEnd() && text[at] != ',' && !isBlank()) {
      at++;
    }
    return new String(text, start, at - start, ISO_8859_1);
  }

  private byte[] name(String what, boolean endsAtEquals) throws WrongLine {
    byte[] name = word(endsAtEquals);
    if (name.length == 0) {
      String found = isLineEnd() ? "the end of the line" : "\"" + (char) text[at] + "\"";
      throw new WrongLine("expected " + what + ", found " + found);
    }
    return name;
  }

  /** What stands up to a comma or a blank, or to an equals sign, before which is no backslash. */
  private byte[] word(boolean endsAtEquals) {
    int start = at;
    int escapes = 0;
    for (; !isLineEnd() && text[at] != ',' && text[at] != ' '; at++) {
      if (endsAtEquals && text[at] == '=') {
        break;
      }
      if (isEscape(at)) {
        escapes++;
        at++;
      }
    }
    byte[] word = new byte[at - start - escapes];
    for (int from = start, to = 0; to < word.length; from++, to++) {
      from += isEscape(from) ? 1 : 0;
      word[to] = text[from];
    }
    return word;
  }

  private boolean isEscape(int i) {
    return text[i] == '\\'
        && i + 1 < text.length
        && (text[i + 1] == ',' || text[i + 1] == ' ' || text[i + 1] == '=');
  }

  private void expect(char c, String where) throws WrongLine {
    if (!isNext(c)) {
      throw new WrongLine("expected " + (c == ' ' ? "a blank" : c) + " " + where);
    }
  }

  private boolean isNext(char c) {
    boolean isNext = at < text.length && text[at] == c;
    at += isNext ? 1 : 0;
    return isNext;
  }

  private boolean isLineEnd() {
    return at == text.length || text[at] == '\n';
  }

  private boolean isBlank() {
    return text[at] == ' ' || text[at] == '\t' || text[at] == '\r';
  }

  private void skipBlanks() {
    while (!isLineEnd() && isBlank()) {
      at++;
    }
  }

  private void skipLine() {
    while (!isLineEnd()) {
      at++;
    }
    at = Math.min(at + 1, text.length);
    line++;
  }

  private static String excerpt(byte[] name) {
    return excerpt(new String(name, UTF_8));
  }

  private static String excerpt(String found) {
    return '"'
        + (found.length() <= EXCERPT_MAX ? found : found.substring(0, EXCERPT_MAX) + "...")
        + '"';
  }

  /**
   * Some numbers of one time, or of that of arrival where it is null. Names and texts are in UTF-8,
   * without the line's escapes.
   */
  @SuppressWarnings("ArrayRecordComponent") // handed through, never compared
  record Point(byte[] measurement, List<Tag> tags, List<Field> fields, @Nullable Long timestampMs) {

    @SuppressWarnings("ArrayRecordComponent")
    record Tag(byte[] name, byte[] value) {}

    @SuppressWarnings("ArrayRecordComponent")
    record Field(byte[] name, double value) {}
  }

  /** Unit of the timestamps of a request, since 1970. */
  enum Precision {
    NANOSECONDS,
    MICROSECONDS,
    MILLISECONDS,
    SECONDS,
    MINUTES,
    HOURS,
    /**
     * Nothing is said: nanoseconds by the protocol, but many a device sends seconds. The number
     * tells which, from 1973 to 5138.
     */
    UNSPECIFIED;

    private static final long MILLISECONDS_MIN = 100_000_000_000L;

    static Precision of(@Nullable String parameter) throws BadRequest {
      return switch (parameter == null ? "" : parameter) {
        case "" -> UNSPECIFIED;
        case "ns", "n" -> NANOSECONDS;
        case "us", "u", "µ", "µs" -> MICROSECONDS;
        case "ms" -> MILLISECONDS;
        case "s" -> SECONDS;
        case "m" -> MINUTES;
        case "h" -> HOURS;
        default ->
            throw BadRequest.malformed(
                "expected ns, us, ms, s, m or h as precision, got \"" + parameter + "\"");
      };
    }

    /**
     * Milliseconds since 1970; null for the time of arrival, which a device without a clock means.
     */
    @Nullable Long millis(long time) {
      return switch (this) {
        case UNSPECIFIED -> time == 0 ? null : likely(time).millis(time);
        case NANOSECONDS -> Math.floorDiv(time, 1_000_000L);
        case MICROSECONDS -> Math.floorDiv(time, 1_000L);
        case MILLISECONDS -> time;
        case SECONDS -> (long) (time * 1e3); // the farthest there is where it is too far
        case MINUTES -> (long) (time * 60e3);
        case HOURS -> (long) (time * 3600e3);
      };
    }

    private static Precision likely(long time) {
      long size = Math.abs(time);
      if (size < MILLISECONDS_MIN) {
        return SECONDS;
      }
      if (size < MILLISECONDS_MIN * 1_000) {
        return MILLISECONDS;
      }
      return size < MILLISECONDS_MIN * 1_000_000 ? MICROSECONDS : NANOSECONDS;
    }
  }
}
