package io.rafttsdb.node.text;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PushbackInputStream;
import java.io.Reader;
import java.io.Writer;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.CodingErrorAction;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongConsumer;
import org.apache.commons.io.ByteOrderMark;
import org.apache.commons.io.input.ReaderInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Turns users' bytes into text. Text is UTF-8, unless its byte order mark or else the user names
 * another encoding. Other bytes are refused with their line, and nothing is guessed.
 */
public final class TextInput {

  private static final int FILE_BYTES_MAX = 4 << 20;

  /** UTF-16 grows by at most half in UTF-8, and is held twice while it is collected. */
  private static final long TRANSCODING_BYTES_PER_BYTE = 3;

  /** The longest first, since that of UTF-32LE begins like that of UTF-16LE. */
  private static final List<ByteOrderMark> MARKS =
      List.of(
          ByteOrderMark.UTF_32LE,
          ByteOrderMark.UTF_32BE,
          ByteOrderMark.UTF_8,
          ByteOrderMark.UTF_16LE,
          ByteOrderMark.UTF_16BE);

  private static final int MARK_BYTES_MAX = MARKS.getFirst().length();

  /** The whole text is unreadable; the message tells the sender what to change. */
  public static class UnreadableText extends IOException {
    private static final long serialVersionUID = 1L;

    public UnreadableText(String message) {
      super(message);
    }

    public UnreadableText(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /** The message ends in advice, which a caller continues if its user can name an encoding. */
  public static final class WrongEncoding extends UnreadableText {
    private static final long serialVersionUID = 1L;

    private WrongEncoding(long line, String problem) {
      super("line " + line + ": " + problem + ". Save the text as UTF-8");
    }
  }

  private TextInput() {}

  /** Decodes UTF-8, and throws where {@code new String} would replace invalid bytes. */
  public static String decode(byte[] bytes, int offset, int length)
      throws CharacterCodingException {
    String text = new String(bytes, offset, length, UTF_8); // much faster than a decoder
    return text.indexOf('\ufffd') < 0
        ? text
        : UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes, offset, length)).toString();
  }

  /** {@link #readFile(Path, int)} for a file that has no limit of its own. */
  public static String readFile(Path file) throws IOException {
    return readFile(file, FILE_BYTES_MAX);
  }

  /** Reads a small file that people edit. */
  public static String readFile(Path file, int bytesMax) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return readSmall(in, file.toString(), bytesMax);
    }
  }

  /** As {@link #readFile(Path)}, for a stream that errors call {@code name}. */
  public static String readSmall(InputStream in, String name) throws IOException {
    return readSmall(in, name, FILE_BYTES_MAX);
  }

  private static String readSmall(InputStream in, String name, int bytesMax) throws IOException {
    byte[] bytes = in.readNBytes(bytesMax + 1);
    if (bytes.length > bytesMax) {
      throw new IOException(name + ": expected at most " + bytesMax + " bytes, found more");
    }
    try {
      return read(bytes, _ -> {});
    } catch (WrongEncoding e) {
      throw new UnreadableText(name + ": " + e.getMessage(), e);
    }
  }

  /** Reads a whole text. {@code charge} is as for {@link #utf8}. */
  public static String read(byte[] bytes, LongConsumer charge) throws IOException {
    byte[] utf8 = utf8(bytes, charge);
    var _ = reader(new ByteArrayInputStream(utf8)).transferTo(Writer.nullWriter());
    return new String(utf8, UTF_8);
  }

  /**
   * {@link #of} for an array. Only a text with a mark is copied, and {@code charge} is first given
   * the bytes that this takes.
   */
  public static byte[] utf8(byte[] bytes, LongConsumer charge) throws IOException {
    InputStream utf8 = of(new ByteArrayInputStream(bytes), null);
    if (markOf(bytes) == null) {
      return bytes;
    }
    charge.accept(TRANSCODING_BYTES_PER_BYTE * bytes.length);
    return utf8.readAllBytes();
  }

  /**
   * Returns the text as UTF-8 without a mark; {@code stated} applies if it has none. UTF-8 passes
   * unchecked, so its parser must use {@link #decode} or {@link #reader}.
   */
  public static InputStream of(InputStream in, @Nullable Charset stated) throws IOException {
    PushbackInputStream text = new PushbackInputStream(in, MARK_BYTES_MAX);
    byte[] start = text.readNBytes(MARK_BYTES_MAX);
    ByteOrderMark mark = markOf(start);
    int skipped = mark == null ? 0 : mark.length();
    text.unread(start, skipped, start.length - skipped);
    return transcoded(
        text,
        mark != null ? Charset.forName(mark.getCharsetName()) : stated == null ? UTF_8 : stated);
  }

  /** Reads UTF-8, and throws {@link WrongEncoding} at other bytes. */
  public static Reader reader(InputStream utf8) {
    return new CheckedReader(utf8, UTF_8);
  }

  /** A BOMInputStream would do, but making one costs about as much as parsing a small request. */
  private static @Nullable ByteOrderMark markOf(byte[] text) {
    for (ByteOrderMark mark : MARKS) {
      if (text.length >= mark.length()
          && Arrays.equals(text, 0, mark.length(), mark.getBytes(), 0, mark.length())) {
        return mark;
      }
    }
    return null;
  }

  private static InputStream transcoded(InputStream text, Charset charset) throws IOException {
    if (charset.equals(UTF_16)) { // Java would assume big-endian, which Windows does not write
      throw new WrongEncoding(1, "without a byte order mark, UTF-16 may be UTF-16LE or UTF-16BE");
    }
    InputStream utf8 =
        charset.equals(UTF_8)
            ? text
            : ReaderInputStream.builder()
                .setReader(new CheckedReader(text, charset))
                .setCharset(UTF_8)
                .get();
    // Latin letters in UTF-16 are valid UTF-8 too, and would only earn a puzzling syntax error.
    PushbackInputStream checked = new PushbackInputStream(utf8, Character.BYTES);
    byte[] start = checked.readNBytes(Character.BYTES);
    if (start.length == Character.BYTES && (start[0] == 0 || start[1] == 0)) {
      throw new WrongEncoding(
          1, "expected " + charset + ", found zero bytes, as in UTF-16 without a byte order mark");
    }
    checked.unread(start);
    return checked;
  }

  /**
   * A decoder that throws does not say where. So this one replaces invalid bytes by half of a
   * surrogate pair, which no valid text has, and counts the lines up to it.
   */
  private static final class CheckedReader extends Reader {
    private final Reader text;
    private final Charset charset;
    private long line = 1;
    private char previous;

    CheckedReader(InputStream in, Charset charset) {
      this.charset = charset;
      this.text =
          new InputStreamReader(
              in,
              charset
                  .newDecoder()
                  .onMalformedInput(CodingErrorAction.REPLACE)
                  .onUnmappableCharacter(CodingErrorAction.REPLACE)
                  .replaceWith(String.valueOf(Character.MIN_LOW_SURROGATE)));
    }

    @Override
    public int read(char[] to, int offset, int length) throws IOException {
      int count = text.read(to, offset, length);
      char before = previous;
      for (int i = offset; i < offset + count; i++) {
        char c = to[i];
        if (Character.isLowSurrogate(c) != Character.isHighSurrogate(before)) {
          throw new WrongEncoding(line, "expected " + charset + ", found other bytes");
        }
        line += c == '\r' || (c == '\n' && before != '\r') ? 1 : 0;
        before = c;
      }
      previous = before;
      return count;
    }

    @Override
    public void close() throws IOException {
      text.close();
    }
  }
}
