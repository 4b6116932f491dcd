package io.rafttsdb.node.ingest.influx;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.ingest.BadItem;
import io.rafttsdb.node.ingest.BadRequest;
import io.rafttsdb.node.ingest.Refusals;
import io.rafttsdb.node.ingest.influx.LineParser.Point.Field;
import io.rafttsdb.node.ingest.influx.LineParser.Point.Tag;
import io.rafttsdb.node.text.ByteSearch;
import io.rafttsdb.node.text.DecimalReader;
import io.rafttsdb.node.text.TextInput;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.RequestBudget;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntPredicate;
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
 *
 * @param <K> what the caller makes of a line's key, which is its measurement and tags
 */
final class LineParser<K> {

  /** InfluxDB's limit on measurement plus tags, which are repeated in the series of every field. */
  static final int KEY_BYTES_MAX = 65_535;

  /** Characters of an invalid value that an error message quotes. */
  private static final int EXCERPT_MAX = 40;

  /** Memory of a name or value without its text: an array or string, and its tag or field. */
  private static final int WORD_BYTES = 64;

  /** Copies of a text while its line is parsed and written. */
  private static final int TEXT_COPIES = 2;

  /** Written by PowerShell and Windows editors. */
  private static final byte[] BYTE_ORDER_MARK = {(byte) 0xef, (byte) 0xbb, (byte) 0xbf};

  /** By byte: whether it ends a value or a timestamp. */
  private static final boolean[] ENDS_PLAIN = byByte(c -> ", \t\r\n".indexOf(c) >= 0);

  /** By byte: whether it is ASCII that can neither end a word nor escape anything. */
  private static final boolean[] IS_ORDINARY = byByte(c -> c < 0x80 && ", =\\\n".indexOf(c) < 0);

  /**
   * Turns keys into what the caller needs. It may remember that, which saves parsing them again.
   */
  @FunctionalInterface
  interface Keys<K> {
    K of(LineKey key);

    /** What was remembered for exactly this text, or null. */
    default @Nullable K recall(byte[] text, int start, int end) {
      return null;
    }

    /** Gets what {@link #of} has just returned, if this text before a space always means that. */
    default void remember(byte[] text, int start, int end, K key) {}
  }

  private final byte[] text;
  private final Keys<K> keys;
  private final DecimalReader decimals = new DecimalReader();
  private final Precision precision;
  private final BudgetScope meter; // holds the current line
  private int at;
  private int line = 1;

  /** Whether two backslashes before a separator are one backslash, which escapes nothing. */
  private boolean pairsBackslashes = true;

  /** Whether that has ended a word of the current line. */
  private boolean hasPairedBackslashes;

  private boolean endsInString;
  private boolean hasTimeZero;

  // The last valid timestamp and where its text is, which the lines of one interval repeat.
  private @Nullable Time lastTime;
  private int lastTimeStart;
  private int lastTimeEnd;

  /** The text must not be modified during parsing. */
  LineParser(byte[] text, Precision precision, Keys<K> keys, RequestBudget budget) {
    this.meter = new BudgetScope(budget);
    this.text = text;
    this.keys = keys;
    this.precision = precision;
    int mark = BYTE_ORDER_MARK.length;
    boolean isMarked =
        text.length >= mark && Arrays.equals(text, 0, mark, BYTE_ORDER_MARK, 0, mark);
    this.at = isMarked ? mark : 0;
  }

  private static boolean[] byByte(IntPredicate test) {
    boolean[] table = new boolean[1 << Byte.SIZE];
    for (int c = 0; c < table.length; c++) {
      table[c] = test.test(c);
    }
    return table;
  }

  /** The next point, or null at the end. Malformed lines are skipped and added to the refusals. */
  @Nullable Point<K> next(Refusals refusals) {
    while (at < text.length) {
      meter.shrinkTo(0);
      meter.workOnBytes(WORD_BYTES);
      skipBlanks();
      int begun = line;
      try {
        Point<K> point = isLineEnd() || skipComment() ? null : pointInEitherDialect();
        skipLine();
        if (point != null) {
          return point;
        }
      } catch (BadItem e) {
        refusals.addOne("unable to parse line " + begun + ": " + e.getMessage());
        skipLine();
      }
    }
    return null;
  }

  /** In a text whose lines end with carriage returns alone, a comment would hide all the rest. */
  private boolean skipComment() throws BadItem {
    if (text[at] != '#') {
      return false;
    }
    while (!isLineEnd() && text[at] != '\r') {
      at++;
    }
    skipBlanks();
    if (!isLineEnd()) {
      throw new BadItem("expected lines that end with a line feed, found carriage returns alone");
    }
    return true;
  }

  /** Whether the text has ended inside a quoted string, which more lines might close. */
  boolean endsInString() {
    return endsInString;
  }

  /** Whether a point had the timestamp 0, which counts as none. */
  boolean hasTimeZero() {
    return hasTimeZero;
  }

  /** Reads a point again by its {@link Point#offset}. Line numbers mean nothing from then on. */
  Point<K> pointAt(int offset) {
    at = offset;
    meter.shrinkTo(0);
    try {
      return pointInEitherDialect();
    } catch (BadItem e) {
      throw new IllegalArgumentException("no point begins at offset " + offset, e);
    }
  }

  /**
   * Senders that escape backslashes write {@code \\,} for a backslash at the end of a tag; the
   * others write it for a backslash and a comma inside one. The first reading wins if it is valid.
   */
  Point<K> pointInEitherDialect() throws BadItem {
    int start = at;
    int firstLine = line;
    pairsBackslashes = true;
    hasPairedBackslashes = false;
    try {
      return point();
    } catch (BadItem first) {
      if (!hasPairedBackslashes || line != firstLine) {
        throw first; // going back over several lines could take quadratic time
      }
      at = start;
      pairsBackslashes = false;
      meter.shrinkTo(0);
      try {
        return point();
      } catch (BadItem _) {
        throw first;
      }
    }
  }

  private Point<K> point() throws BadItem {
    int start = at;
    int firstLine = line;
    K key = recallOrReadKey();
    skipBlanks();
    List<Field> fields = new ArrayList<>();
    List<byte[]> strings = new ArrayList<>(0);
    do {
      byte[] name = name("the name of a field", true);
      expect('=', "after the name of the field ", name, "");
      double value = value(name);
      if (Double.isNaN(value)) {
        strings.add(name);
      } else {
        fields.add(new Field(name, value));
      }
    } while (isNext(','));
    return new Point<>(firstLine, start, key, fields, strings, time());
  }

  /**
   * A key is remembered only if the parser has read exactly that text, so a wrong guess of its end
   * is a miss. One that the two dialects read differently is never remembered.
   */
  private K recallOrReadKey() throws BadItem {
    int start = at;
    int guessedEnd = keyEnd();
    K known = guessedEnd == start ? null : keys.recall(text, start, guessedEnd);
    if (known != null) {
      meter.workOnBytes(guessedEnd - start);
      at = guessedEnd + 1;
      return known;
    }
    K key = keys.of(key());
    if (at == guessedEnd + 1 && !hasPairedBackslashes) {
      keys.remember(text, start, guessedEnd, key);
    }
    return key;
  }

  /** The offset of the line's first space without a backslash before it; else the position. */
  private int keyEnd() {
    int end = at - 1;
    do {
      end = ByteSearch.indexOfEither(text, end + 1, text.length, ' ', '\n');
      if (end == text.length || text[end] == '\n') {
        return at;
      }
    } while (end > at && text[end - 1] == '\\');
    return end;
  }

  /** Reads a key, and the space after it. */
  private LineKey key() throws BadItem {
    int start = at;
    byte[] measurement = name("a measurement", false);
    List<Tag> tags = new ArrayList<>();
    while (isNext(',')) {
      byte[] name = name("the name of a tag", true);
      expect('=', "after the name of the tag ", name, "");
      int valueStart = at;
      byte[] value = word(false);
      refuseSwallowedTag(name, valueStart);
      if (at - start > KEY_BYTES_MAX) {
        meter.shrinkTo(0); // the rest is only read for its length
      } else if (value.length > 0) {
        tags.add(new Tag(name, value));
      }
    }
    if (at - start > KEY_BYTES_MAX) {
      throw new BadItem(
          "expected a measurement and tags of at most "
              + KEY_BYTES_MAX
              + " bytes, found "
              + (at - start));
    }
    expect(' ', "and fields after ", measurement, " and its tags");
    return new LineKey(measurement, tags);
  }

  /**
   * An equals sign in a tag's value is tolerated. But after an escaped comma, as in {@code
   * drive=D:\,host=a}, it shows that the backslash was meant as text and has hidden the next tag.
   */
  private void refuseSwallowedTag(byte[] name, int valueStart) throws BadItem {
    boolean hasComma = false;
    for (int i = valueStart; i < at; i++) {
      hasComma |= text[i] == ',';
      if (hasComma && text[i] == '=' && text[i - 1] != '\\') {
        throw new BadItem(
            "the value of the tag "
                + excerpt(name)
                + " has an unescaped = after an escaped comma, so a backslash at its end may have"
                + " swallowed the next tag. Write that backslash as \\\\, or the = as \\=");
      }
    }
  }

  private @Nullable Time time() throws BadItem {
    skipBlanks();
    if (isLineEnd()) {
      return null;
    }
    int start = at;
    skipPlain();
    int end = at;
    skipBlanks();
    if (isLineEnd()
        && start < end
        && Arrays.equals(text, start, end, text, lastTimeStart, lastTimeEnd)) {
      return lastTime;
    }
    String time = plain(start, end);
    try {
      if (isLineEnd()) {
        long count = Long.parseLong(time);
        hasTimeZero |= count == 0;
        lastTime = count == 0 ? null : precision.time(count); // a device without a clock sends 0
        lastTimeStart = start;
        lastTimeEnd = end;
        return lastTime;
      }
    } catch (NumberFormatException e) {
      // reported below
    }
    throw new BadItem("expected an integer timestamp at the end, found " + excerpt(time));
  }

  /** A field's value, or NaN for a non-numeric string. Some agents send numbers as strings. */
  private double value(byte[] name) throws BadItem {
    int start = at;
    if (isNext('"')) {
      skipQuoted(name);
      return finite(start + 1, at - 1);
    }
    skipPlain();
    boolean isWhole = at > start && (text[at - 1] == 'i' || text[at - 1] == 'u');
    int end = isWhole ? at - 1 : at;
    double value = finite(start, end);
    if (!Double.isNaN(value)) {
      return value;
    }
    long mark = meter.usedBytes();
    String word = plain(start, at);
    meter.shrinkTo(mark);
    return switch (word) {
      case "t", "T", "true", "True", "TRUE" -> 1.0;
      case "f", "F", "false", "False", "FALSE" -> 0.0;
      default ->
          throw new BadItem(
              "expected a number, true, false or a quoted string for the field "
                  + excerpt(name)
                  + ", found "
                  + excerpt(plain(start, end)));
    };
  }

  private double finite(int start, int end) {
    long mark = meter.usedBytes();
    charge(end - start); // a long number is copied
    double value = decimals.finite(text, start, end);
    meter.shrinkTo(mark);
    return value;
  }

  /** Skips a string after its opening quote; it may span lines. */
  private void skipQuoted(byte[] name) throws BadItem {
    int lines = 0;
    for (int i = at; i < text.length; i++) {
      if (text[i] == '"') {
        at = i + 1;
        line += lines;
        return;
      }
      lines += text[i] == '\n' ? 1 : 0;
      i += text[i] == '\\' ? 1 : 0; // skip the escaped byte
    }
    endsInString = true;
    throw new BadItem("expected a quote at the end of the field " + excerpt(name));
  }

  /** Goes to a comma, a blank or the end of the line. Does not handle escapes. */
  private void skipPlain() {
    int end = at;
    while (end < text.length && !ENDS_PLAIN[text[end] & 0xff]) {
      end++;
    }
    at = end;
  }

  private String plain(int start, int end) {
    charge(end - start);
    return new String(text, start, end - start, ISO_8859_1);
  }

  private byte[] name(String what, boolean endsAtEquals) throws BadItem {
    byte[] name = word(endsAtEquals);
    if (name.length == 0) {
      String found = isLineEnd() ? "the end of the line" : "\"" + (char) text[at] + "\"";
      throw new BadItem("expected " + what + ", found " + found);
    }
    return name;
  }

  /**
   * Reads and unescapes up to an unescaped comma, space or, if asked, equals sign. Backslashes are
   * paired only at the end, so that a path such as {@code \\server\share} stays as it is.
   */
  private byte[] word(boolean endsAtEquals) throws BadItem {
    int start = at;
    int end = at;
    while (end < text.length && IS_ORDINARY[text[end] & 0xff]) {
      end++;
    }
    if (end < text.length
        && (text[end] == ',' || text[end] == ' ' || (endsAtEquals && text[end] == '='))) {
      at = end;
      charge(end - start);
      return Arrays.copyOfRange(text, start, end);
    }
    return unusualWord(endsAtEquals);
  }

  private byte[] unusualWord(boolean endsAtEquals) throws BadItem {
    int start = at;
    int escapes = 0;
    int backslashes = 0; // in a row, up to here
    int pairs = 0;
    for (; !isLineEnd() && text[at] != ',' && text[at] != ' '; at++) {
      if (endsAtEquals && text[at] == '=') {
        break;
      }
      backslashes = text[at] == '\\' ? backslashes + 1 : 0;
      if (isEscape(at)) {
        at++;
        if (pairsBackslashes && backslashes % 2 == 0 && (endsAtEquals || text[at] != '=')) {
          pairs = backslashes / 2;
          hasPairedBackslashes = true;
          break;
        }
        escapes++;
        backslashes = 0;
      }
    }
    charge(at - start);
    byte[] word = new byte[at - start - escapes - pairs];
    int bits = 0; // negative unless all is ASCII
    for (int from = start, to = 0; to < word.length; from++, to++) {
      from += isEscape(from) ? 1 : 0;
      word[to] = text[from];
      bits |= word[to];
    }
    if (bits < 0) {
      requireUtf8(word);
    }
    return word;
  }

  private static void requireUtf8(byte[] word) throws BadItem {
    try {
      var _ = TextInput.decode(word, 0, word.length);
    } catch (CharacterCodingException e) {
      throw new BadItem("expected UTF-8, found other bytes. Send the text as UTF-8");
    }
  }

  private void charge(int length) {
    meter.fill(WORD_BYTES + (long) TEXT_COPIES * length);
  }

  private boolean isEscape(int i) {
    return text[i] == '\\'
        && i + 1 < text.length
        && (text[i + 1] == ',' || text[i + 1] == ' ' || text[i + 1] == '=');
  }

  private void expect(char c, String before, byte[] name, String after) throws BadItem {
    if (!isNext(c)) {
      throw new BadItem(
          "expected " + (c == ' ' ? "a space" : c) + " " + before + excerpt(name) + after);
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

  static String excerpt(byte[] name) {
    return excerpt(new String(name, 0, Math.min(name.length, 4 * (EXCERPT_MAX + 1)), UTF_8));
  }

  private static String excerpt(String found) {
    return '"'
        + (found.length() <= EXCERPT_MAX ? found : found.substring(0, EXCERPT_MAX) + "...")
        + '"';
  }

  /** A line's measurement and tags, in unescaped UTF-8. */
  @SuppressWarnings("ArrayRecordComponent") // handed through, never compared
  record LineKey(byte[] measurement, List<Tag> tags) {}

  /**
   * One line. A null time means the arrival time. Names are unescaped UTF-8.
   *
   * @param strings the names of the fields that are no numbers
   */
  record Point<K>(
      int line, int offset, K key, List<Field> fields, List<byte[]> strings, @Nullable Time time) {

    @SuppressWarnings("ArrayRecordComponent")
    record Tag(byte[] name, byte[] value) {}

    @SuppressWarnings("ArrayRecordComponent")
    record Field(byte[] name, double value) {}
  }

  /** Milliseconds since 1970, and the nanoseconds after that, which can't be stored. */
  record Time(long timestampMs, int extraNanos) {}

  /** Unit of the timestamps of a request, since 1970. */
  enum Precision {
    NANOSECONDS,
    MICROSECONDS,
    MILLISECONDS,
    SECONDS,
    MINUTES,
    HOURS,
    /**
     * Nanoseconds according to the protocol, but many devices send seconds. The magnitude
     * identifies the unit for times from 1973 to 5138.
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

    boolean mayBeFinerThanMilliseconds() {
      return this == NANOSECONDS || this == MICROSECONDS || this == UNSPECIFIED;
    }

    Time time(long count) {
      return switch (this) {
        case UNSPECIFIED -> likely(count).time(count);
        case NANOSECONDS ->
            new Time(Math.floorDiv(count, 1_000_000), Math.floorMod(count, 1_000_000));
        case MICROSECONDS ->
            new Time(Math.floorDiv(count, 1_000), 1_000 * Math.floorMod(count, 1_000));
        case MILLISECONDS -> new Time(count, 0);
        case SECONDS -> new Time((long) (count * 1e3), 0); // saturates on overflow
        case MINUTES -> new Time((long) (count * 60e3), 0);
        case HOURS -> new Time((long) (count * 3600e3), 0);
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
