package io.rafttsdb.node.ingest.otlp;

import static io.rafttsdb.node.ingest.otlp.JsonRequest.JsonMessage.Field.many;
import static io.rafttsdb.node.ingest.otlp.JsonRequest.JsonMessage.Field.one;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import io.rafttsdb.node.ingest.BadRequest;
import io.rafttsdb.node.ingest.otlp.JsonRequest.JsonMessage.Field.Form;
import io.rafttsdb.wire.ProtoWriter;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Base64;
import java.util.EnumMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Converts an OTLP request from JSON to protobuf. Beyond the specification it accepts what people
 * and generic libraries write: integers as numbers or strings, snake_case names, and temporalities
 * by name.
 *
 * <p>One instance per request.
 */
final class JsonRequest {

  /** Deepest nesting of objects and arrays. Each level of an attribute takes about three. */
  private static final int DEPTH_MAX = 200;

  /** Longest integer accepted in decimal or exponent notation. */
  private static final int NUMBER_CHARACTERS_MAX = 64;

  /** Digits of 2^64. */
  private static final int WHOLE_DIGITS_MAX = 20;

  /** Characters of an invalid value that an error message quotes. */
  private static final int EXCERPT_MAX = 64;

  private final JsonParser in;
  private final ProtoWriter out;

  private JsonRequest(JsonParser in, ProtoWriter out) {
    this.in = in;
    this.out = out;
  }

  /** {@code bytesMax} limits both the JSON and the resulting protobuf. */
  static ProtoWriter read(InputStream json, int bytesMax) throws BadRequest, IOException {
    ProtoWriter out = new ProtoWriter(bytesMax);
    try (JsonParser parser = factory(bytesMax).createParser(json)) {
      JsonRequest request = new JsonRequest(parser, out);
      try {
        parser.nextToken();
        request.expect(JsonToken.START_OBJECT, "an object");
        request.message(JsonMessage.REQUEST);
      } catch (StreamConstraintsException e) {
        throw parser.getParsingContext().getNestingDepth() < DEPTH_MAX
            ? BadRequest.tooLarge(bytesMax + 1L, bytesMax)
            : request.wrong("expected at most " + DEPTH_MAX + " objects within each other");
      }
      return out;
    } catch (JsonProcessingException e) {
      throw BadRequest.malformed(
          "expected OTLP in JSON, found an error in line "
              + e.getLocation().getLineNr()
              + ", column "
              + e.getLocation().getColumnNr()
              + ": "
              + e.getOriginalMessage());
    }
  }

  private static JsonFactory factory(int bytesMax) {
    return JsonFactory.builder()
        .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
        .streamReadConstraints(
            StreamReadConstraints.builder()
                .maxDocumentLength(bytesMax)
                .maxStringLength(bytesMax)
                .maxNestingDepth(DEPTH_MAX)
                .build())
        .build();
  }

  private void message(JsonMessage message) throws BadRequest, IOException {
    while (in.nextToken() != JsonToken.END_OBJECT) {
      JsonMessage.Field field = message.field(in.currentName());
      JsonToken token = in.nextToken();
      if (field == null || token == JsonToken.VALUE_NULL) {
        in.skipChildren();
      } else if (field.isRepeated()) {
        expect(JsonToken.START_ARRAY, "a list");
        while (in.nextToken() != JsonToken.END_ARRAY) {
          value(field);
        }
      } else {
        value(field);
      }
    }
  }

  private void value(JsonMessage.Field field) throws BadRequest, IOException {
    JsonMessage message = field.message();
    if (message != null) {
      expect(JsonToken.START_OBJECT, "an object");
      int start = out.beginField(field.tag());
      message(message);
      out.endField(start);
      return;
    }
    if (!in.currentToken().isScalarValue()) {
      throw wrong("expected a single value");
    }
    switch (field.form()) {
      case TEXT -> out.field(field.tag(), in.getText());
      case BYTES -> bytes(field, Base64.getDecoder()::decode, "Base64");
      case ID -> bytes(field, HexFormat.of()::parseHex, "hexadecimal digits");
      case BOOL -> out.varint(field.tag(), bool() ? 1 : 0);
      case INTEGER -> out.varint(field.tag(), whole());
      case SIGNED -> out.varint(field.tag(), ProtoWriter.zigzag(whole()));
      case TEMPORALITY -> out.varint(field.tag(), temporality());
      case FIXED -> out.fixed64(field.tag(), whole());
      case DOUBLE -> out.fixed64(field.tag(), Double.doubleToRawLongBits(decimal()));
      case MESSAGE -> throw new IllegalStateException("a message without fields: " + field);
    }
  }

  private void bytes(JsonMessage.Field field, Function<String, byte[]> decoder, String form)
      throws BadRequest, IOException {
    byte[] bytes;
    try {
      bytes = decoder.apply(in.getText());
    } catch (IllegalArgumentException e) {
      throw wrong("expected " + form);
    }
    out.field(field.tag(), bytes, 0, bytes.length);
  }

  private boolean bool() throws BadRequest, IOException {
    return switch (in.getText()) {
      case "true" -> true;
      case "false" -> false;
      default -> throw wrong("expected true or false");
    };
  }

  private long temporality() throws BadRequest, IOException {
    return switch (in.getText()) {
      case "AGGREGATION_TEMPORALITY_UNSPECIFIED" -> 0;
      case "AGGREGATION_TEMPORALITY_DELTA" -> 1;
      case "AGGREGATION_TEMPORALITY_CUMULATIVE" -> OtlpTranscoder.CUMULATIVE;
      default -> whole();
    };
  }

  private double decimal() throws BadRequest, IOException {
    try {
      return Double.parseDouble(in.getText());
    } catch (NumberFormatException e) {
      throw wrong("expected a number");
    }
  }

  /** Parses a signed or unsigned 64-bit integer; an unsigned one keeps its bits. */
  private long whole() throws BadRequest, IOException {
    String text = in.getText();
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException e) {
      return wholeOfDecimal(text);
    }
  }

  /** Parses forms such as 1.7e18, which JavaScript writes for large numbers. */
  private long wholeOfDecimal(String text) throws BadRequest, IOException {
    try {
      if (text.length() <= NUMBER_CHARACTERS_MAX) {
        BigDecimal number = new BigDecimal(text).stripTrailingZeros();
        boolean isWhole = number.scale() <= 0;
        if (isWhole && number.precision() - (long) number.scale() <= WHOLE_DIGITS_MAX) {
          BigInteger whole = number.toBigInteger();
          if (whole.bitLength() <= Long.SIZE) {
            return whole.longValue();
          }
        }
      }
    } catch (NumberFormatException e) {
      // Reported below.
    }
    throw wrong("expected a whole number");
  }

  private void expect(JsonToken token, String what) throws BadRequest, IOException {
    if (in.currentToken() != token) {
      throw wrong("expected " + what);
    }
  }

  private BadRequest wrong(String expected) throws IOException {
    String found = in.currentToken() == null ? "nothing" : in.getText();
    String place = in.getParsingContext().pathAsPointer().toString();
    return BadRequest.malformed(
        expected
            + (place.isEmpty() ? "" : " at " + place)
            + ", found "
            + found.substring(0, Math.min(found.length(), EXCERPT_MAX)));
  }

  /**
   * The OTLP metrics messages and the fields that we read
   * (opentelemetry-proto/opentelemetry/proto/metrics/v1/metrics.proto). Other fields are ignored.
   */
  enum JsonMessage {
    REQUEST,
    RESOURCE_METRICS,
    RESOURCE,
    SCOPE_METRICS,
    METRIC,
    GAUGE,
    SUM,
    HISTOGRAM,
    EXPONENTIAL_HISTOGRAM,
    SUMMARY,
    NUMBER_POINT,
    HISTOGRAM_POINT,
    EXPONENTIAL_POINT,
    SUMMARY_POINT,
    BUCKETS,
    QUANTILE,
    EXEMPLAR,
    KEY_VALUE,
    VALUE,
    VALUE_LIST,
    KEY_VALUE_LIST;

    private static final Map<JsonMessage, Map<String, Field>> FIELDS =
        new EnumMap<>(JsonMessage.class);

    static {
      FIELDS.put(REQUEST, Map.of("resourceMetrics", many(1, RESOURCE_METRICS)));
      FIELDS.put(
          RESOURCE_METRICS,
          Map.of("resource", one(1, RESOURCE), "scopeMetrics", many(2, SCOPE_METRICS)));
      FIELDS.put(RESOURCE, Map.of("attributes", many(1, KEY_VALUE)));
      FIELDS.put(SCOPE_METRICS, Map.of("metrics", many(2, METRIC)));
      FIELDS.put(
          METRIC,
          Map.of(
              "name", one(1, Form.TEXT),
              "description", one(2, Form.TEXT),
              "unit", one(3, Form.TEXT),
              "gauge", one(5, GAUGE),
              "sum", one(7, SUM),
              "histogram", one(9, HISTOGRAM),
              "exponentialHistogram", one(10, EXPONENTIAL_HISTOGRAM),
              "summary", one(11, SUMMARY)));
      FIELDS.put(GAUGE, Map.of("dataPoints", many(1, NUMBER_POINT)));
      Field temporality = one(2, Form.TEMPORALITY);
      FIELDS.put(
          SUM,
          Map.of(
              "dataPoints", many(1, NUMBER_POINT),
              "aggregationTemporality", temporality,
              "isMonotonic", one(3, Form.BOOL)));
      FIELDS.put(
          HISTOGRAM,
          Map.of("dataPoints", many(1, HISTOGRAM_POINT), "aggregationTemporality", temporality));
      FIELDS.put(
          EXPONENTIAL_HISTOGRAM,
          Map.of("dataPoints", many(1, EXPONENTIAL_POINT), "aggregationTemporality", temporality));
      FIELDS.put(SUMMARY, Map.of("dataPoints", many(1, SUMMARY_POINT)));
      FIELDS.put(
          BUCKETS, Map.of("offset", one(1, Form.SIGNED), "bucketCounts", many(2, Form.INTEGER)));
      FIELDS.put(QUANTILE, Map.of("quantile", one(1, Form.DOUBLE), "value", one(2, Form.DOUBLE)));
      putPoints();
      putAttributes();
    }

    private static void putPoints() {
      Field start = one(2, Form.FIXED);
      Field time = one(3, Form.FIXED);
      Field count = one(4, Form.FIXED);
      Field sum = one(5, Form.DOUBLE);
      FIELDS.put(
          NUMBER_POINT,
          Map.of(
              "attributes", many(7, KEY_VALUE),
              "startTimeUnixNano", start,
              "timeUnixNano", time,
              "asDouble", one(4, Form.DOUBLE),
              "asInt", one(6, Form.FIXED),
              "exemplars", many(5, EXEMPLAR),
              "flags", one(8, Form.INTEGER)));
      FIELDS.put(
          HISTOGRAM_POINT,
          Map.of(
              "attributes", many(9, KEY_VALUE),
              "startTimeUnixNano", start,
              "timeUnixNano", time,
              "count", count,
              "sum", sum,
              "bucketCounts", many(6, Form.FIXED),
              "explicitBounds", many(7, Form.DOUBLE),
              "exemplars", many(8, EXEMPLAR),
              "flags", one(10, Form.INTEGER)));
      FIELDS.put(
          EXPONENTIAL_POINT,
          Map.ofEntries(
              Map.entry("attributes", many(1, KEY_VALUE)),
              Map.entry("startTimeUnixNano", start),
              Map.entry("timeUnixNano", time),
              Map.entry("count", count),
              Map.entry("sum", sum),
              Map.entry("scale", one(6, Form.SIGNED)),
              Map.entry("zeroCount", one(7, Form.FIXED)),
              Map.entry("positive", one(8, BUCKETS)),
              Map.entry("negative", one(9, BUCKETS)),
              Map.entry("flags", one(10, Form.INTEGER)),
              Map.entry("exemplars", many(11, EXEMPLAR)),
              Map.entry("zeroThreshold", one(14, Form.DOUBLE))));
      FIELDS.put(
          SUMMARY_POINT,
          Map.of(
              "attributes", many(7, KEY_VALUE),
              "startTimeUnixNano", start,
              "timeUnixNano", time,
              "count", count,
              "sum", sum,
              "quantileValues", many(6, QUANTILE),
              "flags", one(8, Form.INTEGER)));
      FIELDS.put(
          EXEMPLAR,
          Map.of(
              "filteredAttributes", many(7, KEY_VALUE),
              "timeUnixNano", one(2, Form.FIXED),
              "asDouble", one(3, Form.DOUBLE),
              "asInt", one(6, Form.FIXED),
              "spanId", one(4, Form.ID),
              "traceId", one(5, Form.ID)));
    }

    private static void putAttributes() {
      FIELDS.put(KEY_VALUE, Map.of("key", one(1, Form.TEXT), "value", one(2, VALUE)));
      FIELDS.put(
          VALUE,
          Map.of(
              "stringValue", one(1, Form.TEXT),
              "boolValue", one(2, Form.BOOL),
              "intValue", one(3, Form.INTEGER),
              "doubleValue", one(4, Form.DOUBLE),
              "arrayValue", one(5, VALUE_LIST),
              "kvlistValue", one(6, KEY_VALUE_LIST),
              "bytesValue", one(7, Form.BYTES)));
      FIELDS.put(VALUE_LIST, Map.of("values", many(1, VALUE)));
      FIELDS.put(KEY_VALUE_LIST, Map.of("values", many(1, KEY_VALUE)));
    }

    /** The field with this name, or null. Accepts snake_case too, as protobuf libraries do. */
    @Nullable Field field(String name) {
      Map<String, Field> fields = FIELDS.getOrDefault(this, Map.of());
      Field found = fields.get(name);
      return found != null || name.indexOf('_') < 0 ? found : fields.get(withoutUnderscores(name));
    }

    private static String withoutUnderscores(String name) {
      StringBuilder joined = new StringBuilder(name.length());
      for (int i = 0; i < name.length(); i++) {
        boolean beginsWord = i > 0 && name.charAt(i - 1) == '_';
        char c = name.charAt(i);
        if (c != '_') {
          joined.append(beginsWord ? Character.toUpperCase(c) : c);
        }
      }
      return joined.toString();
    }

    /**
     * How a JSON field is encoded in protobuf.
     *
     * @param message the field's type if it is a message, otherwise null
     */
    record Field(int number, Form form, boolean isRepeated, @Nullable JsonMessage message) {

      enum Form {
        MESSAGE(2),
        TEXT(2),
        /** In JSON as Base64. */
        BYTES(2),
        /** In JSON as hexadecimal digits, unlike other bytes. */
        ID(2),
        BOOL(0),
        /** A whole number, with or without sign. */
        INTEGER(0),
        SIGNED(0),
        TEMPORALITY(0),
        FIXED(1),
        DOUBLE(1);

        private final int wireType;

        Form(int wireType) {
          this.wireType = wireType;
        }
      }

      static Field one(int number, Form form) {
        return new Field(number, form, false, null);
      }

      static Field one(int number, JsonMessage message) {
        return new Field(number, Form.MESSAGE, false, message);
      }

      static Field many(int number, Form form) {
        return new Field(number, form, true, null);
      }

      static Field many(int number, JsonMessage message) {
        return new Field(number, Form.MESSAGE, true, message);
      }

      int tag() {
        return number << 3 | form.wireType;
      }
    }
  }
}
