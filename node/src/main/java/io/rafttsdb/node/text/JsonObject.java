package io.rafttsdb.node.text;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A small in-memory JSON object that keeps its field order, for stored files and the formats of
 * other programs. Messages and reports are records: see {@link JsonRecords}. Query results are
 * streamed instead. Not thread-safe.
 */
public final class JsonObject {

  private static final JsonFactory JSON = new JsonFactory();

  /** Strings, longs, doubles, booleans, objects, lists of these, and null. */
  private final Map<String, @Nullable Object> fields = new LinkedHashMap<>();

  /**
   * A value is a number, boolean, object or map, a list of these, or null; anything else is written
   * as its {@code toString}.
   */
  public JsonObject with(String name, @Nullable Object value) {
    fields.put(name, value);
    return this;
  }

  public <T> JsonObject with(String name, List<T> values, Function<T, JsonObject> writer) {
    return with(name, values.stream().map(writer).toList());
  }

  /** Indented, with a trailing newline. */
  public byte[] toBytes() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (JsonGenerator json = JSON.createGenerator(bytes)) {
      json.useDefaultPrettyPrinter();
      write(json, this);
    } catch (IOException e) {
      throw new UncheckedIOException("internal error while formatting JSON", e);
    }
    bytes.write('\n');
    return bytes.toByteArray();
  }

  public String toLine() {
    StringWriter text = new StringWriter();
    try (JsonGenerator json = JSON.createGenerator(text)) {
      write(json, this);
    } catch (IOException e) {
      throw new UncheckedIOException("internal error while formatting JSON", e);
    }
    return text.toString();
  }

  static void write(JsonGenerator json, @Nullable Object value) throws IOException {
    switch (value) {
      case null -> json.writeNull();
      case JsonObject object -> write(json, object.fields);
      case Map<?, ?> fields -> {
        json.writeStartObject();
        for (Map.Entry<?, ?> field : fields.entrySet()) {
          json.writeFieldName(String.valueOf(field.getKey()));
          write(json, field.getValue());
        }
        json.writeEndObject();
      }
      case List<?> list -> {
        json.writeStartArray();
        for (Object each : list) {
          write(json, each);
        }
        json.writeEndArray();
      }
      case Boolean bool -> json.writeBoolean(bool);
      case Double number -> json.writeNumber(number);
      case Number number -> json.writeNumber(number.longValue());
      default -> json.writeString(value.toString());
    }
  }

  public static JsonObject parse(byte[] text) throws IOException {
    return parse(JSON, text);
  }

  /**
   * Parses a request's body. A parsed value takes many times its bytes, so their number is limited.
   */
  public static <T> T parse(byte[] text, long tokensMax, Reader<T> reader) throws IOException {
    StreamReadConstraints limits = StreamReadConstraints.builder().maxTokenCount(tokensMax).build();
    try {
      return parse(JsonFactory.builder().streamReadConstraints(limits).build(), text).read(reader);
    } catch (StreamConstraintsException e) {
      throw new IOException(
          "the JSON is too large: expected at most " + tokensMax + " names, values and brackets",
          e);
    }
  }

  private static JsonObject parse(JsonFactory factory, byte[] text) throws IOException {
    try (JsonParser parser = factory.createParser(text)) {
      parser.nextToken();
      return object(parser);
    }
  }

  /**
   * Converts an object; an IllegalArgumentException, as from a record's constructor, becomes an
   * IOException.
   */
  @FunctionalInterface
  public interface Reader<T> {
    T read(JsonObject object) throws IOException;
  }

  public static <T> T parse(byte[] text, Reader<T> reader) throws IOException {
    return parse(text).read(reader);
  }

  private <T> T read(Reader<T> reader) throws IOException {
    try {
      return reader.read(this);
    } catch (IllegalArgumentException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /** The parser is at the object's start or, if Jackson has looked ahead, at its first field. */
  static JsonObject object(JsonParser parser) throws IOException {
    JsonToken first =
        parser.isExpectedStartObjectToken() ? parser.nextToken() : parser.currentToken();
    if (first != JsonToken.FIELD_NAME && first != JsonToken.END_OBJECT) {
      throw new IOException("expected a JSON object");
    }
    JsonObject object = new JsonObject();
    for (JsonToken token = first; token == JsonToken.FIELD_NAME; token = parser.nextToken()) {
      String name = parser.currentName();
      parser.nextToken();
      object.fields.put(name, value(parser));
    }
    return object;
  }

  private static @Nullable Object value(JsonParser parser) throws IOException {
    return switch (parser.currentToken()) {
      case START_OBJECT -> object(parser);
      case START_ARRAY -> {
        List<@Nullable Object> list = new ArrayList<>();
        while (parser.nextToken() != JsonToken.END_ARRAY) {
          list.add(value(parser));
        }
        yield list;
      }
      case VALUE_NUMBER_INT -> parser.getLongValue();
      case VALUE_NUMBER_FLOAT -> parser.getDoubleValue();
      case VALUE_TRUE, VALUE_FALSE -> parser.getBooleanValue();
      case VALUE_NULL -> null;
      default -> parser.getText();
    };
  }

  public List<String> names() {
    return List.copyOf(fields.keySet());
  }

  /** Whether the field is present and not null. */
  public boolean has(String name) {
    return fields.get(name) != null;
  }

  public String text(String name) throws IOException {
    return value(name, String.class);
  }

  public long number(String name) throws IOException {
    return value(name, Long.class);
  }

  public boolean bool(String name) throws IOException {
    return value(name, Boolean.class);
  }

  public JsonObject object(String name) throws IOException {
    return value(name, JsonObject.class);
  }

  public <T> List<T> list(String name, Reader<T> reader) throws IOException {
    List<T> list = new ArrayList<>();
    for (Object each : value(name, List.class)) {
      if (!(each instanceof JsonObject object)) {
        throw new IOException("expected objects in the field " + name + ", got " + each);
      }
      list.add(object.read(reader));
    }
    return list;
  }

  public List<Long> numbers(String name) throws IOException {
    List<Long> numbers = new ArrayList<>();
    for (Object each : value(name, List.class)) {
      if (!(each instanceof Long number)) {
        throw new IOException("expected whole numbers in " + name);
      }
      numbers.add(number);
    }
    return numbers;
  }

  public List<String> texts(String name) throws IOException {
    List<String> texts = new ArrayList<>();
    for (Object each : value(name, List.class)) {
      texts.add(String.valueOf(each));
    }
    return texts;
  }

  private <T> T value(String name, Class<T> type) throws IOException {
    Object value = fields.get(name);
    if (!type.isInstance(value)) {
      throw new IOException("the field " + name + " is missing or invalid");
    }
    return type.cast(value);
  }

  /** The scalar fields as strings, by name; objects and lists are left out. */
  public Map<String, String> texts() {
    Map<String, String> texts = new LinkedHashMap<>();
    fields.forEach((name, value) -> {
      if (!(value instanceof JsonObject) && !(value instanceof List)) {
        texts.put(name, String.valueOf(value));
      }
    });
    return texts;
  }
}
