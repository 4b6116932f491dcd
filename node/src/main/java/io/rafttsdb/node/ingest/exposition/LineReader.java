package io.rafttsdb.node.ingest.exposition;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.ingest.BadItem;
import io.rafttsdb.node.text.ByteSearch;
import io.rafttsdb.node.text.DecimalReader;
import io.rafttsdb.node.text.EpochUnit;
import io.rafttsdb.node.text.TextInput;
import io.rafttsdb.promql.ast.NumberText;
import io.rafttsdb.storage.model.BudgetScope;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.CharacterCodingException;
import java.util.Arrays;
import java.util.Locale;

/** Reads a byte stream line by line, and each line token by token. For one thread. */
final class LineReader {

  /** Longer lines are truncated, and {@link #isTooLong} is set. */
  static final int LINE_BYTES_MAX = 1 << 20;

  private static final int CHUNK_BYTES = 16 << 10;

  /** Memory per byte of a line: its buffer, and its tokens as strings and bytes. */
  private static final int LINE_COPIES = 6;

  private final InputStream in;
  private final BudgetScope meter;
  private final byte[] chunk = new byte[CHUNK_BYTES];
  private final DecimalReader decimals = new DecimalReader();
  private int chunkAt;
  private int chunkEnd;
  private byte[] line = new byte[256];
  private int length; // without the line terminator
  private int at; // read position in the line
  private long number;
  private boolean isTooLong;
  private boolean isEnded;

  /** The meter holds the current line. */
  LineReader(InputStream in, BudgetScope meter) {
    this.meter = meter;
    this.in = in;
  }

  boolean next() throws IOException {
    meter.shrinkTo(0);
    if (line.length > CHUNK_BYTES) {
      line = new byte[CHUNK_BYTES];
    }
    length = 0;
    at = 0;
    isTooLong = false;
    isEnded = false;
    boolean hasAny = false;
    while (!isEnded && fill()) {
      hasAny = true;
      int end = ByteSearch.indexOf(chunk, chunkAt, chunkEnd, '\n');
      keep(end);
      isEnded = end < chunkEnd;
      chunkAt = isEnded ? end + 1 : end;
    }
    number += hasAny ? 1 : 0;
    if (length > 0 && line[length - 1] == '\r') {
      length--;
    }
    return hasAny;
  }

  private boolean fill() throws IOException {
    if (chunkAt == chunkEnd) {
      chunkAt = 0;
      chunkEnd = Math.max(0, in.read(chunk));
      meter.workOnBytes(chunkEnd);
    }
    return chunkAt < chunkEnd;
  }

  private void keep(int end) {
    int more = Math.min(end - chunkAt, LINE_BYTES_MAX - length);
    isTooLong |= more < end - chunkAt;
    meter.fill((long) LINE_COPIES * more);
    if (length + more > line.length) {
      line = Arrays.copyOf(line, Math.max(length + more, 2 * line.length));
    }
    System.arraycopy(chunk, chunkAt, line, length, more);
    length += more;
  }

  /** The line number, from 1. */
  long number() {
    return number;
  }

  boolean isTooLong() {
    return isTooLong;
  }

  /** Whether the line ended with a line feed rather than the end of input. */
  boolean isEnded() {
    return isEnded;
  }

  boolean hasMore() {
    return at < length;
  }

  /** The next byte, without consuming it; 0 at the end of the line. */
  byte peek() {
    return at < length ? line[at] : 0;
  }

  boolean has(char c) {
    return ByteSearch.indexOf(line, at, length, c) < length;
  }

  /** The buffer that begins with the current line. Read-only. */
  byte[] bytes() {
    return line;
  }

  int position() {
    return at;
  }

  void moveTo(int position) {
    at = position;
  }

  /**
   * Guesses where the series at the position ends: after the first closing brace before a blank, or
   * after the first word of a line without braces. Returns the position if there is neither.
   */
  int seriesEnd() {
    int end = at;
    while (end < length) {
      end = ByteSearch.indexOf(line, end, length, '}') + 1;
      if (end < length && (line[end] == ' ' || line[end] == '\t')) {
        return end;
      }
    }
    return has('{') ? at : wordEnd();
  }

  void skipBlanks() {
    while (at < length && (line[at] == ' ' || line[at] == '\t')) {
      at++;
    }
  }

  boolean skip(char c) {
    if (at < length && line[at] == c) {
      at++;
      return true;
    }
    return false;
  }

  void expect(char c, String where) throws BadItem {
    if (!skip(c)) {
      throw wrong("expected " + c + " " + where);
    }
  }

  /** Reads an unquoted name; empty if there is none. */
  byte[] name(boolean withColons) {
    int start = at;
    int end = at;
    while (end < length && isOfName(line[end], end == start, withColons)) {
      end++;
    }
    at = end;
    return Arrays.copyOfRange(line, start, end);
  }

  private static boolean isOfName(byte c, boolean isFirst, boolean withColons) {
    return (c >= 'a' && c <= 'z')
        || (c >= 'A' && c <= 'Z')
        || c == '_'
        || (c == ':' && withColons)
        || (c >= '0' && c <= '9' && !isFirst);
  }

  /** Reads up to the next blank or the end of the line; may be empty. */
  String word() throws BadItem {
    int start = at;
    at = wordEnd();
    return text(line, start, at);
  }

  private int wordEnd() {
    return ByteSearch.indexOfEither(line, at, length, ' ', '\t');
  }

  /** Reads a word as {@link FloatParts#bits} does. */
  long valueBits() throws BadItem {
    int end = wordEnd();
    double value = decimals.finite(line, at, end);
    if (Double.isNaN(value)) {
      return FloatParts.bits(word());
    }
    at = end;
    return Double.doubleToRawLongBits(value);
  }

  /** Reads a word as {@link FloatParts#seconds} does. */
  long secondsAsMs() throws BadItem {
    int end = wordEnd();
    double seconds = decimals.finite(line, at, end);
    if (Double.isNaN(seconds)) {
      return FloatParts.seconds(word());
    }
    at = end;
    return FloatParts.toMs(seconds);
  }

  /** Skips the next word if it is this one. */
  boolean skipWord(byte[] word) {
    int end = at + word.length;
    boolean isNext =
        (end == length || (end < length && (line[end] == ' ' || line[end] == '\t')))
            && Arrays.equals(line, at, end, word, 0, word.length);
    at = isNext ? end : at;
    return isNext;
  }

  /** Text in quotes, as unescaped and valid UTF-8. */
  byte[] quoted() throws BadItem {
    expect('"', "before a text");
    int start = at;
    int end = at;
    boolean isPlain = true; // ASCII without escapes
    while (end < length && line[end] != '"') {
      if (line[end] == '\\' || line[end] < 0) {
        isPlain = false;
        end += line[end] == '\\' ? 1 : 0;
      }
      end++;
    }
    at = end;
    if (at >= length) {
      at = length;
      throw wrong("expected \" at the end of the string");
    }
    at++;
    return isPlain
        ? Arrays.copyOfRange(line, start, end)
        : unescaped(text(line, start, end), true).getBytes(UTF_8);
  }

  /** The rest of the line, unescaped. */
  String rest(boolean withQuotes) throws BadItem {
    String text = text(line, at, length);
    at = length;
    return unescaped(text, withQuotes);
  }

  /** Resolves the escapes that the formats define, and leaves others as they are. */
  private static String unescaped(String text, boolean withQuotes) {
    if (text.indexOf('\\') < 0) {
      return text;
    }
    StringBuilder plain = new StringBuilder(text.length());
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      char next = c == '\\' && i + 1 < text.length() ? text.charAt(i + 1) : 0;
      if (next == '\\' || next == 'n' || (next == '"' && withQuotes)) {
        plain.append(next == 'n' ? '\n' : next);
        i++;
      } else {
        plain.append(c);
      }
    }
    return plain.toString();
  }

  private static String text(byte[] bytes, int start, int end) throws BadItem {
    try {
      return TextInput.decode(bytes, start, end - start);
    } catch (CharacterCodingException e) {
      throw new BadItem(
          "expected UTF-8, found other bytes. Save the text as UTF-8, or name its encoding (--encoding, or charset in Content-Type)");
    }
  }

  /** An error at the current byte, counted from 1. */
  BadItem wrong(String expected) {
    return new BadItem(expected + " at byte " + (at + 1));
  }

  /** Numbers as Prometheus reads them in the text formats, and writes them in bounds of buckets. */
  static final class FloatParts {

    private static final long NAN = 0x7ff8000000000001L;

    private FloatParts() {}

    static long bits(String text) throws BadItem {
      double value = value(text);
      return Double.isNaN(value) ? NAN : Double.doubleToRawLongBits(value);
    }

    static double value(String text) throws BadItem {
      return switch (text.toLowerCase(Locale.ROOT)) {
        case "nan" -> Double.NaN;
        case "inf", "+inf", "infinity", "+infinity" -> Double.POSITIVE_INFINITY;
        case "-inf", "-infinity" -> Double.NEGATIVE_INFINITY;
        default -> finite(text);
      };
    }

    private static double finite(String text) throws BadItem {
      byte[] bytes = text.getBytes(UTF_8);
      double value = new DecimalReader().finite(bytes, 0, bytes.length);
      if (Double.isNaN(value)) {
        throw new BadItem("expected a number, found \"" + text + "\"");
      }
      return value;
    }

    static long millis(String text) throws BadItem {
      try {
        if (!text.startsWith("+")) {
          return Long.parseLong(text);
        }
      } catch (NumberFormatException e) {
        // reported below
      }
      throw new BadItem("expected a timestamp in milliseconds, found \"" + text + "\"");
    }

    static long seconds(String text) throws BadItem {
      double seconds = value(text);
      if (Double.isNaN(seconds) || Double.isInfinite(seconds)) {
        throw new BadItem("expected a timestamp in seconds, found \"" + text + "\"");
      }
      return toMs(seconds);
    }

    private static long toMs(double seconds) {
      // The product can be just below the whole millisecond that the text names, as for 1.001.
      long nearestMs = Math.round(seconds * 1000);
      return nearestMs / 1000.0 == seconds ? nearestMs : (long) (seconds * 1000);
    }

    static long since1970(String text, EpochUnit unit) throws BadItem {
      try {
        if (Double.isFinite(value(text))) {
          return unit.toMs(EpochUnit.count(text));
        }
      } catch (ArithmeticException | NumberFormatException e) {
        // reported below
      }
      throw new BadItem("expected a timestamp in " + unit + ", found \"" + text + "\"");
    }

    /** Normalizes an {@code le} or {@code quantile} value as Prometheus 3 does. */
    static String bound(String text) {
      double value;
      try {
        value = value(text);
      } catch (BadItem e) {
        return text;
      }
      if (Double.isNaN(value) || Double.isInfinite(value)) {
        return NumberText.plain(value);
      }
      if (value == 0) {
        return "0.0"; // of either sign
      }
      String general = NumberText.general(value);
      return general.contains("e") || general.contains(".") ? general : general + ".0";
    }
  }
}
