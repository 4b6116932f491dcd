package io.rafttsdb.cli.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.text.TextInput;
import io.rafttsdb.node.text.TextInput.UnreadableText;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads CSV records (RFC 4180) in UTF-8, holding one in memory. Quoted cells may contain line
 * breaks, white space around cells is dropped, and LF, CRLF and CR all end a line. An unclosed
 * quote spoils only its own line. Not thread-safe.
 */
final class CsvReader {

  static final int RECORD_BYTES_MAX = 1 << 20;

  /**
   * After an unclosed quote the following lines are read again. With such a quote in every line
   * that would be quadratic, so it is limited to this many bytes plus {@link #REREAD_FACTOR} times
   * the input so far.
   */
  private static final long REREAD_BYTES_FREE = 16L << 20;

  private static final int REREAD_FACTOR = 16;

  private static final int END = -1;

  private final InputStream in;
  private final char separator;
  private final Predicate<List<String>> isRecord;
  private byte[] buffer = new byte[1 << 14];
  private int start;
  private int end;
  private boolean isOver;

  /** The first line (from 1) of the record read last; {@link #lines} is how many it spans. */
  private long line = 1;

  private long lines;

  private long rereadBytesLeft = REREAD_BYTES_FREE;

  private final ByteArrayOutputStream quoted = new ByteArrayOutputStream();

  /** The offset of the end of the record's first line, where reading resumes if it is malformed. */
  private int firstLineEnd;

  /** A malformed record; the next one can still be read. Has no stack trace. */
  static final class WrongRecord extends Exception {
    private static final long serialVersionUID = 1L;

    WrongRecord(String message) {
      super(message, null, false, false);
    }
  }

  /**
   * {@code isRecord} says whether cells are certainly a complete record. If it holds for two lines
   * that a quote joins, the quote counts as unclosed and the lines as separate records, unless all
   * cells are quoted.
   */
  CsvReader(InputStream in, char separator, Predicate<List<String>> isRecord) {
    this.in = in;
    this.separator = separator;
    this.isRecord = isRecord;
  }

  /** Returns null at the end. Invalid UTF-8 aborts reading, since the rest may only look right. */
  @Nullable List<String> next() throws IOException, WrongRecord {
    line += lines;
    lines = 1;
    firstLineEnd = END;
    if (at(0) == END) {
      return null;
    }
    List<String> cells = new ArrayList<>();
    int at = 0;
    boolean areAllQuoted = true;
    try {
      do {
        at = blanks(at);
        areAllQuoted &= at(at) == '"';
        at = at(at) == '"' ? quoted(at + 1, cells) : plain(at, cells);
      } while (at(at++) == separator);
      at = lineEnd(at - 1);
    } catch (WrongRecord e) {
      countReread(at);
      skipFirstLine();
      throw e;
    }
    if (lines > 1 && !areAllQuoted && isOpenQuote(at)) {
      countReread(at);
      skipFirstLine();
      throw openQuote();
    }
    start += at;
    return cells;
  }

  private void countReread(int bytes) throws UnreadableText {
    rereadBytesLeft -= bytes;
    if (rereadBytesLeft < 0) {
      throw new UnreadableText(
          "line "
              + line
              + ": too many quotes are not closed. Check the separator, and that a quote within a cell is doubled");
    }
  }

  /** Whether the first two lines of a record would be records if quotes meant nothing. */
  private boolean isOpenQuote(int recordEnd) {
    int second = firstLineEnd + 1;
    int secondEnd = second;
    while (secondEnd < recordEnd && !isLineEnd(buffer[start + secondEnd] & 0xff)) {
      secondEnd++;
    }
    return isRecord.test(line(0, firstLineEnd)) && isRecord.test(line(second, secondEnd));
  }

  private List<String> line(int from, int to) {
    String text = new String(buffer, start + from, to - from, UTF_8).replace("\"", "");
    return Stream.of(text.split(Pattern.quote(separator + ""), -1)).map(String::strip).toList();
  }

  private static WrongRecord openQuote() {
    return new WrongRecord(
        "a quoted cell has no closing quote (a quote within a cell must be doubled)");
  }

  private int plain(int from, List<String> cells) throws IOException, WrongRecord {
    int at = from;
    while (at(at) != separator && !isLineEnd(at(at))) {
      at++;
    }
    int last = at;
    while (last > from && isBlank(at(last - 1))) {
      last--;
    }
    cells.add(text(buffer, start + from, last - from));
    return at;
  }

  /** Reads a cell from just after its opening quote, and returns the offset after the cell. */
  private int quoted(int from, List<String> cells) throws IOException, WrongRecord {
    quoted.reset();
    int at = from;
    while (at(at) != '"' || at(at + 1) == '"') {
      int c = at(at);
      if (c == END) {
        throw openQuote();
      }
      if (c == '\n' || (c == '\r' && at(at + 1) != '\n')) {
        lines++;
        firstLineEnd = firstLineEnd == END ? at : firstLineEnd;
      }
      quoted.write(c);
      at += c == '"' ? 2 : 1;
    }
    at = blanks(at + 1);
    if (at(at) != separator && !isLineEnd(at(at))) {
      throw openQuote();
    }
    byte[] bytes = quoted.toByteArray();
    cells.add(text(bytes, 0, bytes.length));
    return at;
  }

  private int blanks(int from) throws IOException, WrongRecord {
    int at = from;
    while (isBlank(at(at))) {
      at++;
    }
    return at;
  }

  private boolean isBlank(int c) {
    return (c == ' ' || c == '\t') && c != separator;
  }

  private static boolean isLineEnd(int c) {
    return c == '\n' || c == '\r' || c == END;
  }

  private int lineEnd(int at) throws IOException, WrongRecord {
    int c = at(at);
    return c == END ? at : c == '\r' && at(at + 1) == '\n' ? at + 2 : at + 1;
  }

  private void skipFirstLine() throws IOException, WrongRecord {
    lines = 1;
    while (!isLineEnd(at(0))) {
      start++;
    }
    int length = lineEnd(0); // may move the buffer's content, and with it start
    start += length;
  }

  /** The byte at an offset from the record's start; {@link #END} past the end of the input. */
  private int at(int offset) throws IOException, WrongRecord {
    while (start + offset >= end) {
      if (offset > RECORD_BYTES_MAX) {
        throw new WrongRecord("the record exceeds the limit of " + RECORD_BYTES_MAX + " bytes");
      }
      if (!fill()) {
        return END;
      }
    }
    return buffer[start + offset] & 0xff;
  }

  private boolean fill() throws IOException {
    if (isOver) {
      return false;
    }
    if (end == buffer.length) {
      int kept = end - start;
      byte[] next = kept > buffer.length / 2 ? new byte[2 * buffer.length] : buffer;
      System.arraycopy(buffer, start, next, 0, kept);
      buffer = next;
      start = 0;
      end = kept;
    }
    int read = in.read(buffer, end, buffer.length - end);
    isOver = read < 0;
    end += Math.max(0, read);
    rereadBytesLeft += (long) REREAD_FACTOR * Math.max(0, read);
    return !isOver;
  }

  private String text(byte[] bytes, int from, int length) throws IOException {
    try {
      return TextInput.decode(bytes, from, length);
    } catch (CharacterCodingException e) {
      throw new UnreadableText(
          "line "
              + line
              + ": expected UTF-8, found other bytes in \""
              + new String(bytes, from, Math.min(length, 40), UTF_8)
              + "\". Save the file as \"CSV UTF-8\", or name its encoding, as in --encoding"
              + " windows-1252",
          e);
    }
  }

  long line() {
    return line;
  }

  /**
   * The first records of a text's start. If the text may continue, its last partial line is
   * dropped.
   */
  static List<List<String>> first(byte[] start, char separator, int records) throws IOException {
    CsvReader reader =
        new CsvReader(new ByteArrayInputStream(start, 0, wholeLines(start)), separator, _ -> false);
    List<List<String>> first = new ArrayList<>();
    while (first.size() < records) {
      try {
        List<String> cells = reader.next();
        if (cells == null) {
          break;
        }
        first.add(cells);
      } catch (WrongRecord e) {
        first.add(List.of());
      }
    }
    return first;
  }

  private static int wholeLines(byte[] start) {
    int length = start.length;
    while (start.length >= TextFile.SHOWN_BYTES && length > 0 && !isLineEnd(start[length - 1])) {
      length--;
    }
    return length;
  }

  static boolean isEmpty(List<String> cells) {
    return cells.stream().allMatch(String::isEmpty);
  }
}
