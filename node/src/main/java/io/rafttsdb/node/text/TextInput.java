package io.rafttsdb.node.text;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.CharsetEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Transcodes a text to UTF-8 without a byte order mark. A mark identifies UTF-8 or UTF-16; a zero
 * in the first two bytes means UTF-16, since text has no NULs. Otherwise the stated charset
 * applies, or else UTF-8, which is passed through for the reader to validate.
 */
public final class TextInput extends InputStream {

  private static final int MARK_BYTES_MAX = 3;
  private static final int CHARS = 1 << 13;
  private static final int FILE_BYTES_MAX = 4 << 20;
  private static final Charset WINDOWS_1252 = Charset.forName("windows-1252");

  /** Substituted for invalid UTF-8, but valid text may contain it too. */
  private static final char REPLACEMENT = 0xfffd;

  private final Charset charset;
  private final Reader text;
  private final CharsetEncoder encoder = UTF_8.newEncoder();
  private final CharBuffer chars = CharBuffer.allocate(CHARS);
  private ByteBuffer bytes = ByteBuffer.allocate(0);
  private boolean isOver;

  /** The whole text is unreadable; the message tells the sender what to change. */
  public static final class UnreadableText extends IOException {
    private static final long serialVersionUID = 1L;

    public UnreadableText(String message) {
      super(message);
    }

    public UnreadableText(String message, Throwable cause) {
      super(message, cause);
    }
  }

  private TextInput(InputStream in, Charset charset) {
    this.charset = charset;
    this.text = new InputStreamReader(in, charset.newDecoder());
  }

  /** Decodes UTF-8, and throws where {@code new String} would replace invalid bytes. */
  public static String decode(byte[] bytes, int offset, int length)
      throws CharacterCodingException {
    String text = new String(bytes, offset, length, UTF_8);
    return text.indexOf(REPLACEMENT) < 0
        ? text
        : UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes, offset, length)).toString();
  }

  /** {@link #readFile(Path, int)} for a file that has no limit of its own. */
  public static String readFile(Path file) throws IOException {
    return readFile(file, FILE_BYTES_MAX);
  }

  /**
   * Reads a small file that people edit. A line that is not UTF-8 is refused, unless it is a
   * comment that begins with #, where a wrong guess at the code page does no harm.
   */
  public static String readFile(Path file, int bytesMax) throws IOException {
    byte[] bytes;
    try (InputStream raw = Files.newInputStream(file)) {
      bytes = of(raw, null).readNBytes(bytesMax + 1);
    } catch (UnreadableText e) {
      throw new UnreadableText(file + ": " + e.getMessage(), e);
    }
    if (bytes.length > bytesMax) {
      throw new IOException(file + ": expected at most " + bytesMax + " bytes, found more");
    }
    StringBuilder text = new StringBuilder(bytes.length);
    for (int start = 0, number = 1; start < bytes.length; number++) {
      int length = lineEnd(bytes, start) - start;
      try {
        text.append(decode(bytes, start, length));
      } catch (CharacterCodingException e) {
        String line = new String(bytes, start, length, WINDOWS_1252);
        if (!line.stripLeading().startsWith("#")) {
          throw new UnreadableText(
              file + ": line " + number + " is not in UTF-8: convert the file to UTF-8", e);
        }
        text.append(line);
      }
      start += length;
    }
    return text.toString();
  }

  /** The offset after the next LF, CR LF or CR, or else the length. */
  private static int lineEnd(byte[] bytes, int start) {
    for (int end = start + 1; end < bytes.length; end++) {
      if (bytes[end - 1] == '\n' || (bytes[end - 1] == '\r' && bytes[end] != '\n')) {
        return end;
      }
    }
    return bytes.length;
  }

  /** Returns the text as UTF-8; {@code stated} applies if the encoding can't be detected. */
  public static InputStream of(InputStream in, @Nullable Charset stated) throws IOException {
    byte[] start = in.readNBytes(MARK_BYTES_MAX);
    int mark = 0;
    Charset charset = stated == null ? UTF_8 : stated;
    if (start.length == 3 && start[0] == -17 && start[1] == -69 && start[2] == -65) {
      charset = UTF_8;
      mark = 3;
    } else if (start.length > 1) {
      boolean isLittle = start[0] == -1 && start[1] == -2;
      boolean isBig = start[0] == -2 && start[1] == -1;
      charset = isLittle || start[1] == 0 ? UTF_16LE : isBig || start[0] == 0 ? UTF_16BE : charset;
      mark = isLittle || isBig ? 2 : 0;
    }
    InputStream rest =
        new SequenceInputStream(new ByteArrayInputStream(start, mark, start.length - mark), in);
    return charset.equals(UTF_8) ? rest : new TextInput(rest, charset);
  }

  @Override
  public int read() throws IOException {
    return fill() ? bytes.get() & 0xff : -1;
  }

  @Override
  public int read(byte[] to, int offset, int length) throws IOException {
    if (length == 0) {
      return 0;
    }
    if (!fill()) {
      return -1;
    }
    int count = Math.min(length, bytes.remaining());
    bytes.get(to, offset, count);
    return count;
  }

  private boolean fill() throws IOException {
    while (!bytes.hasRemaining() && !isOver) {
      try {
        isOver = text.read(chars) < 0;
      } catch (CharacterCodingException e) {
        throw new UnreadableText(
            "expected text in " + charset + ", found bytes that are invalid in that encoding", e);
      }
      ByteBuffer encoded = ByteBuffer.allocate(3 * CHARS);
      encoder.encode(chars.flip(), encoded, isOver);
      chars.compact();
      bytes = encoded.flip();
    }
    return bytes.hasRemaining();
  }

  @Override
  public void close() throws IOException {
    text.close();
  }
}
