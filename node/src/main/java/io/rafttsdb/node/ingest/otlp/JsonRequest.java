package io.rafttsdb.node.ingest.otlp;

import static io.rafttsdb.wire.WireType.FIXED64;
import static io.rafttsdb.wire.WireType.LENGTH_DELIMITED;
import static io.rafttsdb.wire.WireType.TYPE_BITS;
import static io.rafttsdb.wire.WireType.VARINT;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import io.rafttsdb.node.ingest.BadRequest;
import io.rafttsdb.node.text.DecimalReader;
import io.rafttsdb.node.text.TextInput;
import io.rafttsdb.protocol.otlp.Otlp;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.wire.ProtoWriter;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Converts an OTLP request from JSON to protobuf. Beyond the specification it accepts what people
 * and generic libraries write: integers as numbers or strings, snake_case names, and temporalities
 * by name. Several requests in a row, as in OpenTelemetry's file format, become one.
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

  /** Memory per byte of a token: the parser's characters, a string of them, and its bytes. */
  private static final int TOKEN_COPIES = 6;

  /**
   * The parser keeps a limited number of field names, but of any length. Longer ones are charged.
   */
  private static final int NAME_CHARACTERS_FREE = 32;

  private static final int ASCII_MAX = 256;

  /** So many digits fit in 64 bits without a sign, as those of a time in nanoseconds do. */
  private static final int PLAIN_DIGITS_MAX = 19;

  private static final Message REQUEST = request();

  /** A Collector may write these to the same file. Ignored as unknown, they would seem stored. */
  private static final Set<String> OTHER_SIGNALS =
      Set.of("resourceLogs", "resource_logs", "resourceSpans", "resource_spans");

  private final JsonParser in;
  private final ProtoWriter out;

  private final ChargingInput input;
  private final BudgetScope names;
  private final byte[] ascii = new byte[ASCII_MAX];
  private final DecimalReader decimals = new DecimalReader();

  private JsonRequest(JsonParser in, ProtoWriter out, ChargingInput input, BudgetScope names) {
    this.in = in;
    this.out = out;
    this.input = input;
    this.names = names;
  }

  /** {@code bytesMax} limits both the JSON and the resulting protobuf, which stays charged. */
  static ProtoWriter read(InputStream json, int bytesMax, RequestBudget budget)
      throws BadRequest, IOException {
    ProtoWriter out = new ProtoWriter(bytesMax, BudgetScope.growthOf(budget));
    ChargingInput input = new ChargingInput(json, new BudgetScope(budget));
    BudgetScope names = new BudgetScope(budget);
    // Given bytes, Jackson would guess their encoding.
    try (JsonParser parser =
        factory(bytesMax).createParser(TextInput.reader(TextInput.of(input, null)))) {
      JsonRequest request = new JsonRequest(parser, out, input, names);
      try {
        parser.nextToken();
        do {
          request.expect(JsonToken.START_OBJECT, "an object");
          request.message(REQUEST);
        } while (parser.nextToken() != null);
      } catch (StreamConstraintsException e) {
        throw parser.getParsingContext().getNestingDepth() < DEPTH_MAX
            ? BadRequest.tooLarge(bytesMax + 1L, bytesMax)
            : request.wrong("expected at most " + DEPTH_MAX + " levels of nested objects");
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
    } catch (TextInput.UnreadableText e) {
      throw BadRequest.malformed("expected OTLP in JSON, found an error in " + e.getMessage());
    } finally {
      input.meter.close();
      names.close();
    }
  }

  /** Charges a text while the parser reads it, since its length is not known before. */
  private static final class ChargingInput extends FilterInputStream {
    final BudgetScope meter;
    boolean isInText;

    ChargingInput(InputStream json, BudgetScope meter) {
      super(json);
      this.meter = meter;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      int read = super.read(bytes, offset, length);
      meter.workOnBytes(Math.max(0, read));
      meter.fill(isInText ? (long) TOKEN_COPIES * Math.max(0, read) : 0);
      return read;
    }
  }

  /** The current token's text, which stays charged until the next value. */
  private String text() throws IOException {
    input.isInText = true;
    try {
      return in.getText();
    } finally {
      input.isInText = false;
    }
  }

  /**
   * Copies the current token into {@link #ascii} and returns its length; -1 if it is long or has
   * other characters. Most are such, and need not become strings.
   */
  private int readAscii() throws IOException {
    input.isInText = true;
    int length;
    try {
      length = in.getTextLength();
    } finally {
      input.isInText = false;
    }
    if (length > ascii.length) {
      return -1;
    }
    char[] chars = in.getTextCharacters();
    int offset = in.getTextOffset();
    int bits = 0;
    for (int i = 0; i < length; i++) {
      bits |= chars[offset + i];
      ascii[i] = (byte) chars[offset + i];
    }
    return bits <= Byte.MAX_VALUE ? length : -1;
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

  private void message(Message message) throws BadRequest, IOException {
    while (in.nextToken() != JsonToken.END_OBJECT) {
      Field field = message.field(in.currentName());
      if (field == null) {
        if (OTHER_SIGNALS.contains(in.currentName())) {
          throw wrong("expected only metrics");
        }
        chargeName();
      }
      if (in.nextToken() == JsonToken.VALUE_NULL || field == null) {
        skipValue();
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

  private void chargeName() throws IOException {
    int length = in.currentName().length();
    names.fill(length > NAME_CHARACTERS_FREE ? 3L * length : 0);
  }

  private void skipValue() throws IOException {
    int depth = in.currentToken().isStructStart() ? 1 : 0;
    while (depth > 0) {
      switch (in.nextToken()) {
        case START_OBJECT, START_ARRAY -> depth++;
        case END_OBJECT, END_ARRAY -> depth--;
        case FIELD_NAME -> chargeName();
        default -> {}
      }
    }
  }

  private void value(Field field) throws BadRequest, IOException {
    input.meter.shrinkTo(0);
    switch (field.type()) {
      case Message message -> {
        expect(JsonToken.START_OBJECT, "an object");
        int start = out.beginField(field.tag());
        message(message);
        out.endField(start);
      }
      case Form form -> scalar(field, form);
    }
  }

  private void scalar(Field field, Form form) throws BadRequest, IOException {
    if (!in.currentToken().isScalarValue()) {
      throw wrong("expected a single value");
    }
    switch (form) {
      case TEXT -> string(field);
      case BYTES -> bytes(field, Base64.getDecoder()::decode, "Base64");
      case ID -> bytes(field, HexFormat.of()::parseHex, "hexadecimal digits");
      case BOOL -> out.varint(field.tag(), bool() ? 1 : 0);
      case INTEGER -> out.varint(field.tag(), whole());
      case SIGNED -> out.varint(field.tag(), ProtoWriter.zigzag(whole()));
      case TEMPORALITY -> out.varint(field.tag(), temporality());
      case FIXED -> out.fixed64(field.tag(), whole());
      case DOUBLE -> out.fixed64(field.tag(), Double.doubleToRawLongBits(decimal()));
    }
  }

  /**
   * An escape can spell half of a surrogate pair, which Java would encode as a question mark. It
   * goes on as a byte that is not UTF-8, so that the transcoder refuses only what depends on it.
   */
  private void string(Field field) throws IOException {
    int length = readAscii();
    if (length >= 0) {
      out.field(field.tag(), ascii, 0, length);
      return;
    }
    String text = text();
    for (int i = 0; i < text.length(); ) {
      int c = text.codePointAt(i);
      if (c >= Character.MIN_SURROGATE && c <= Character.MAX_SURROGATE) {
        out.field(field.tag(), new byte[] {(byte) 0xff}, 0, 1);
        return;
      }
      i += Character.charCount(c);
    }
    out.field(field.tag(), text);
  }

  private void bytes(Field field, Function<String, byte[]> decoder, String form)
      throws BadRequest, IOException {
    byte[] bytes;
    try {
      bytes = decoder.apply(text());
    } catch (IllegalArgumentException e) {
      throw wrong("expected " + form);
    }
    out.field(field.tag(), bytes, 0, bytes.length);
  }

  private boolean bool() throws BadRequest, IOException {
    return switch (text()) {
      case "true" -> true;
      case "false" -> false;
      default -> throw wrong("expected true or false");
    };
  }

  private long temporality() throws BadRequest, IOException {
    return switch (text()) {
      case "AGGREGATION_TEMPORALITY_UNSPECIFIED" -> 0;
      case "AGGREGATION_TEMPORALITY_DELTA" -> OtlpTranscoder.DELTA;
      case "AGGREGATION_TEMPORALITY_CUMULATIVE" -> OtlpTranscoder.CUMULATIVE;
      default -> whole();
    };
  }

  private double decimal() throws BadRequest, IOException {
    double finite = decimals.finite(ascii, 0, Math.max(0, readAscii()));
    try {
      return Double.isNaN(finite) ? Double.parseDouble(text()) : finite;
    } catch (NumberFormatException e) {
      throw wrong("expected a number");
    }
  }

  /** Parses a signed or unsigned 64-bit integer; an unsigned one keeps its bits. */
  private long whole() throws BadRequest, IOException {
    int length = readAscii();
    if (length > 0 && length <= PLAIN_DIGITS_MAX) {
      long number = 0;
      int at = 0;
      for (; at < length && ascii[at] >= '0' && ascii[at] <= '9'; at++) {
        number = 10 * number + (ascii[at] - '0');
      }
      if (at == length) {
        return number;
      }
    }
    String text = text();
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
    } catch (NumberFormatException | ArithmeticException e) {
      // Reported below.
    }
    throw wrong("expected a whole number");
  }

  private void expect(JsonToken expected, String what) throws BadRequest, IOException {
    if (in.currentToken() != expected) {
      throw wrong("expected " + what);
    }
  }

  private BadRequest wrong(String expected) throws IOException {
    String found = in.currentToken() == null ? "nothing" : text();
    String place = in.getParsingContext().pathAsPointer().toString();
    JsonStreamContext root = in.getParsingContext();
    while (!root.inRoot()) {
      root = root.getParent();
    }
    return BadRequest.malformed(
        expected
            + (place.isEmpty() ? "" : " at " + place)
            + (root.getCurrentIndex() == 0 ? "" : " in line " + in.currentLocation().getLineNr())
            + ", found "
            + found.substring(0, Math.min(found.length(), EXCERPT_MAX)));
  }

  /**
   * The OTLP metrics messages and the fields that we read
   * (opentelemetry-proto/opentelemetry/proto/metrics/v1/metrics.proto). Other fields are ignored.
   */
  private static Message request() {
    Message keyValue = keyValue();
    Message resource =
        new Message().many("attributes", Otlp.Resource.ATTRIBUTES_FIELD_NUMBER, keyValue);
    Message library =
        new Message()
            .one("name", Otlp.InstrumentationScope.NAME_FIELD_NUMBER, Form.TEXT)
            .many("attributes", Otlp.InstrumentationScope.ATTRIBUTES_FIELD_NUMBER, keyValue);
    Message scope =
        new Message()
            .one("scope", Otlp.ScopeMetrics.SCOPE_FIELD_NUMBER, library)
            .many("metrics", Otlp.ScopeMetrics.METRICS_FIELD_NUMBER, metric(keyValue));
    Message resourceMetrics =
        new Message()
            .one("resource", Otlp.ResourceMetrics.RESOURCE_FIELD_NUMBER, resource)
            .many("scopeMetrics", Otlp.ResourceMetrics.SCOPE_METRICS_FIELD_NUMBER, scope);
    return new Message()
        .many(
            "resourceMetrics",
            Otlp.ExportMetricsServiceRequest.RESOURCE_METRICS_FIELD_NUMBER,
            resourceMetrics);
  }

  private static Message keyValue() {
    Message value = new Message();
    Message keyValue =
        new Message()
            .one("key", Otlp.KeyValue.KEY_FIELD_NUMBER, Form.TEXT)
            .one("value", Otlp.KeyValue.VALUE_FIELD_NUMBER, value);
    value
        .one("stringValue", Otlp.AnyValue.STRING_VALUE_FIELD_NUMBER, Form.TEXT)
        .one("boolValue", Otlp.AnyValue.BOOL_VALUE_FIELD_NUMBER, Form.BOOL)
        .one("intValue", Otlp.AnyValue.INT_VALUE_FIELD_NUMBER, Form.INTEGER)
        .one("doubleValue", Otlp.AnyValue.DOUBLE_VALUE_FIELD_NUMBER, Form.DOUBLE)
        .one(
            "arrayValue",
            Otlp.AnyValue.ARRAY_VALUE_FIELD_NUMBER,
            new Message().many("values", Otlp.ArrayValue.VALUES_FIELD_NUMBER, value))
        .one(
            "kvlistValue",
            Otlp.AnyValue.KVLIST_VALUE_FIELD_NUMBER,
            new Message().many("values", Otlp.KeyValueList.VALUES_FIELD_NUMBER, keyValue))
        .one("bytesValue", Otlp.AnyValue.BYTES_VALUE_FIELD_NUMBER, Form.BYTES);
    return keyValue;
  }

  private static Message metric(Message keyValue) {
    Message exemplar =
        new Message()
            .one("timeUnixNano", Otlp.Exemplar.TIME_UNIX_NANO_FIELD_NUMBER, Form.FIXED)
            .one("asDouble", Otlp.Exemplar.AS_DOUBLE_FIELD_NUMBER, Form.DOUBLE)
            .one("spanId", Otlp.Exemplar.SPAN_ID_FIELD_NUMBER, Form.ID)
            .one("traceId", Otlp.Exemplar.TRACE_ID_FIELD_NUMBER, Form.ID)
            .one("asInt", Otlp.Exemplar.AS_INT_FIELD_NUMBER, Form.FIXED)
            .many("filteredAttributes", Otlp.Exemplar.FILTERED_ATTRIBUTES_FIELD_NUMBER, keyValue);
    Message number =
        point()
            .one("asDouble", Otlp.NumberDataPoint.AS_DOUBLE_FIELD_NUMBER, Form.DOUBLE)
            .many("exemplars", Otlp.NumberDataPoint.EXEMPLARS_FIELD_NUMBER, exemplar)
            .one("asInt", Otlp.NumberDataPoint.AS_INT_FIELD_NUMBER, Form.FIXED)
            .many("attributes", Otlp.NumberDataPoint.ATTRIBUTES_FIELD_NUMBER, keyValue)
            .one("flags", Otlp.NumberDataPoint.FLAGS_FIELD_NUMBER, Form.INTEGER);
    return new Message()
        .one("name", Otlp.Metric.NAME_FIELD_NUMBER, Form.TEXT)
        .one("description", Otlp.Metric.DESCRIPTION_FIELD_NUMBER, Form.TEXT)
        .one("unit", Otlp.Metric.UNIT_FIELD_NUMBER, Form.TEXT)
        .one("gauge", Otlp.Metric.GAUGE_FIELD_NUMBER, points(number))
        .one(
            "sum",
            Otlp.Metric.SUM_FIELD_NUMBER,
            aggregated(number).one("isMonotonic", Otlp.Sum.IS_MONOTONIC_FIELD_NUMBER, Form.BOOL))
        .one(
            "histogram",
            Otlp.Metric.HISTOGRAM_FIELD_NUMBER,
            aggregated(histogramPoint(keyValue, exemplar)))
        .one(
            "exponentialHistogram",
            Otlp.Metric.EXPONENTIAL_HISTOGRAM_FIELD_NUMBER,
            aggregated(exponentialPoint(keyValue, exemplar)))
        .one("summary", Otlp.Metric.SUMMARY_FIELD_NUMBER, points(summaryPoint(keyValue)));
  }

  private static Message points(Message point) {
    return new Message().many("dataPoints", Otlp.Sum.DATA_POINTS_FIELD_NUMBER, point);
  }

  private static Message aggregated(Message point) {
    return points(point)
        .one(
            "aggregationTemporality",
            Otlp.Sum.AGGREGATION_TEMPORALITY_FIELD_NUMBER,
            Form.TEMPORALITY);
  }

  private static Message point() {
    return new Message()
        .one(
            "startTimeUnixNano", Otlp.NumberDataPoint.START_TIME_UNIX_NANO_FIELD_NUMBER, Form.FIXED)
        .one("timeUnixNano", Otlp.NumberDataPoint.TIME_UNIX_NANO_FIELD_NUMBER, Form.FIXED);
  }

  private static Message distribution() {
    return point()
        .one("count", Otlp.HistogramDataPoint.COUNT_FIELD_NUMBER, Form.FIXED)
        .one("sum", Otlp.HistogramDataPoint.SUM_FIELD_NUMBER, Form.DOUBLE);
  }

  private static Message histogramPoint(Message keyValue, Message exemplar) {
    return distribution()
        .many("bucketCounts", Otlp.HistogramDataPoint.BUCKET_COUNTS_FIELD_NUMBER, Form.FIXED)
        .many("explicitBounds", Otlp.HistogramDataPoint.EXPLICIT_BOUNDS_FIELD_NUMBER, Form.DOUBLE)
        .many("exemplars", Otlp.HistogramDataPoint.EXEMPLARS_FIELD_NUMBER, exemplar)
        .many("attributes", Otlp.HistogramDataPoint.ATTRIBUTES_FIELD_NUMBER, keyValue)
        .one("min", DataPoint.HISTOGRAM_MIN, Form.DOUBLE)
        .one("max", DataPoint.HISTOGRAM_MAX, Form.DOUBLE)
        .one("flags", Otlp.HistogramDataPoint.FLAGS_FIELD_NUMBER, Form.INTEGER);
  }

  private static Message exponentialPoint(Message keyValue, Message exemplar) {
    Message buckets =
        new Message()
            .one("offset", Otlp.Buckets.OFFSET_FIELD_NUMBER, Form.SIGNED)
            .many("bucketCounts", Otlp.Buckets.BUCKET_COUNTS_FIELD_NUMBER, Form.INTEGER);
    return distribution()
        .many("attributes", Otlp.ExponentialHistogramDataPoint.ATTRIBUTES_FIELD_NUMBER, keyValue)
        .one("scale", Otlp.ExponentialHistogramDataPoint.SCALE_FIELD_NUMBER, Form.SIGNED)
        .one("zeroCount", Otlp.ExponentialHistogramDataPoint.ZERO_COUNT_FIELD_NUMBER, Form.FIXED)
        .one("positive", Otlp.ExponentialHistogramDataPoint.POSITIVE_FIELD_NUMBER, buckets)
        .one("negative", Otlp.ExponentialHistogramDataPoint.NEGATIVE_FIELD_NUMBER, buckets)
        .one("min", DataPoint.EXPONENTIAL_MIN, Form.DOUBLE)
        .one("max", DataPoint.EXPONENTIAL_MAX, Form.DOUBLE)
        .one("flags", Otlp.ExponentialHistogramDataPoint.FLAGS_FIELD_NUMBER, Form.INTEGER)
        .many("exemplars", Otlp.ExponentialHistogramDataPoint.EXEMPLARS_FIELD_NUMBER, exemplar)
        .one(
            "zeroThreshold",
            Otlp.ExponentialHistogramDataPoint.ZERO_THRESHOLD_FIELD_NUMBER,
            Form.DOUBLE);
  }

  private static Message summaryPoint(Message keyValue) {
    Message quantile =
        new Message()
            .one("quantile", Otlp.ValueAtQuantile.QUANTILE_FIELD_NUMBER, Form.DOUBLE)
            .one("value", Otlp.ValueAtQuantile.VALUE_FIELD_NUMBER, Form.DOUBLE);
    return distribution()
        .many("quantileValues", Otlp.SummaryDataPoint.QUANTILE_VALUES_FIELD_NUMBER, quantile)
        .many("attributes", Otlp.SummaryDataPoint.ATTRIBUTES_FIELD_NUMBER, keyValue)
        .one("flags", Otlp.SummaryDataPoint.FLAGS_FIELD_NUMBER, Form.INTEGER);
  }

  /** How a JSON field is encoded in protobuf. */
  private record Field(int tag, Type type, boolean isRepeated) {

    static Field of(int number, Type type, boolean isRepeated) {
      int wireType = type instanceof Form form ? form.wireType : LENGTH_DELIMITED;
      return new Field(number << TYPE_BITS | wireType, type, isRepeated);
    }
  }

  private sealed interface Type {}

  private enum Form implements Type {
    TEXT(LENGTH_DELIMITED),
    /** In JSON as Base64. */
    BYTES(LENGTH_DELIMITED),
    /** In JSON as hexadecimal digits, unlike other bytes. */
    ID(LENGTH_DELIMITED),
    BOOL(VARINT),
    /** A whole number, with or without sign. */
    INTEGER(VARINT),
    SIGNED(VARINT),
    TEMPORALITY(VARINT),
    FIXED(FIXED64),
    DOUBLE(FIXED64);

    private final int wireType;

    Form(int wireType) {
      this.wireType = wireType;
    }
  }

  /** Not changed once {@link #REQUEST} is built. */
  private static final class Message implements Type {
    private final Map<String, Field> fields = new HashMap<>();

    Message one(String name, int number, Type type) {
      fields.put(name, Field.of(number, type, false));
      return this;
    }

    Message many(String name, int number, Type type) {
      fields.put(name, Field.of(number, type, true));
      return this;
    }

    /** The field with this name, or null. Accepts snake_case too, as protobuf libraries do. */
    @Nullable Field field(String name) {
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
  }
}
