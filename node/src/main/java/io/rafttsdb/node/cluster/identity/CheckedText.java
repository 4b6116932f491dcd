package io.rafttsdb.node.cluster.identity;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * A short, human-readable text of fields with a checksum, used for {@code identity} files and
 * bootstrap messages. The first line has the kind and the format version, then comes one field per
 * line, and the last line is the CRC32C of all bytes before it.
 *
 * <pre>
 *   raft-tsdb identity 1
 *   state = joined
 *   member = node1 5f0c... 127.0.0.1:9090 127.0.0.1:10090
 *   crc32c = 1c291ca3
 * </pre>
 */
public final class CheckedText {

  /** A longer text is neither written nor read. */
  public static final int BYTES_MAX = 64 << 10;

  private static final int VERSION = 1;
  private static final String CRC_FIELD = "crc32c";

  private final String kind;
  private final List<Field> fields = new ArrayList<>();

  private record Field(String name, String value) {}

  public static sealed class Malformed extends Exception {
    private static final long serialVersionUID = 1L;

    public Malformed(String message) {
      super(message);
    }

    public Malformed(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /** No release has written these bytes. */
  static final class Corrupt extends Malformed {
    private static final long serialVersionUID = 1L;

    Corrupt(String message) {
      super(message);
    }
  }

  @FunctionalInterface
  public interface Reader<S, T> {
    T read(S source) throws Malformed;
  }

  public CheckedText(String kind) {
    this.kind = kind;
  }

  /** Adds a field; a name may occur more than once. */
  public CheckedText with(String name, Object value) {
    String text = value.toString();
    if (text.indexOf('\n') >= 0 || text.indexOf('\r') >= 0) {
      throw new IllegalArgumentException("field " + name + " contains a line break");
    }
    fields.add(new Field(name, text));
    return this;
  }

  public byte[] toBytes() {
    StringBuilder text = new StringBuilder(header(kind)).append('\n');
    for (Field field : fields) {
      text.append(field.name).append(" = ").append(field.value).append('\n');
    }
    String crc = crc(text.toString().getBytes(UTF_8));
    byte[] bytes = (text + CRC_FIELD + " = " + crc + "\n").getBytes(UTF_8);
    if (bytes.length > BYTES_MAX) {
      throw new IllegalArgumentException(
          "can't write a text of " + bytes.length + " bytes: the limit is " + BYTES_MAX);
    }
    return bytes;
  }

  /** Parses a text of the given kind. Another version is rejected. */
  public static CheckedText parse(String kind, byte[] bytes) throws Malformed {
    String text = new String(bytes, UTF_8);
    String[] lines = text.split("\n", -1);
    if (!lines[0].equals(header(kind))) {
      String first = lines[0].length() > 80 ? lines[0].substring(0, 80) + "..." : lines[0];
      String message = "begins with \"" + first + "\", expected \"" + header(kind) + "\"";
      throw first.matches("raft-tsdb " + kind + " \\d+")
          ? new Malformed(message)
          : new Corrupt(message);
    }
    int end = text.lastIndexOf(CRC_FIELD + " = ");
    if (end < 0 || lines.length < 3 || !lines[lines.length - 1].isEmpty()) {
      throw new Corrupt("ends without its checksum");
    }
    String expected = text.substring(end).strip();
    String found = CRC_FIELD + " = " + crc(text.substring(0, end).getBytes(UTF_8));
    if (!expected.equals(found)) {
      throw new Corrupt("has the checksum " + expected + ", but the computed one is " + found);
    }
    CheckedText parsed = new CheckedText(kind);
    for (String line : List.of(lines).subList(1, lines.length - 2)) {
      int equals = line.indexOf(" = ");
      if (equals < 0) {
        throw new Malformed("has the line \"" + line + "\", expected name = value");
      }
      parsed.fields.add(new Field(line.substring(0, equals), line.substring(equals + 3)));
    }
    return parsed;
  }

  public String one(String name) throws Malformed {
    List<String> values = all(name);
    if (values.size() != 1) {
      throw new Malformed("has " + values.size() + " fields " + name + ", expected one");
    }
    return values.getFirst();
  }

  public List<String> all(String name) {
    return fields.stream().filter(field -> field.name.equals(name)).map(Field::value).toList();
  }

  public <T> List<T> all(String name, Reader<String, T> reader) throws Malformed {
    List<T> values = new ArrayList<>();
    for (String value : all(name)) {
      values.add(reader.read(value));
    }
    return values;
  }

  private static String header(String kind) {
    return "raft-tsdb " + kind + " " + VERSION;
  }

  private static String crc(byte[] bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    return HexFormat.of().toHexDigits((int) crc.getValue());
  }
}
