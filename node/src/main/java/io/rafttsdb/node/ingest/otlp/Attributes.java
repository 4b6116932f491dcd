package io.rafttsdb.node.ingest.otlp;

import static io.rafttsdb.wire.WireType.FIXED64;
import static io.rafttsdb.wire.WireType.LENGTH_DELIMITED;
import static io.rafttsdb.wire.WireType.TYPE_BITS;
import static io.rafttsdb.wire.WireType.VARINT;

import io.rafttsdb.node.text.TextInput;
import io.rafttsdb.promql.ast.NumberText;
import io.rafttsdb.protocol.otlp.Otlp;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.wire.ProtoReader;
import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import java.math.BigDecimal;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Attributes of a resource, a data point or an exemplar, in the order in which they came. */
final class Attributes {

  static final String SERVICE_NAME = "service.name";
  static final String SERVICE_NAMESPACE = "service.namespace";
  static final String SERVICE_INSTANCE = "service.instance.id";
  static final Set<String> IDENTIFYING = Set.of(SERVICE_NAME, SERVICE_NAMESPACE, SERVICE_INSTANCE);

  static final String JOB = "job";
  static final String INSTANCE = "instance";

  private static final int KEY = Otlp.KeyValue.KEY_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
  private static final int VALUE = Otlp.KeyValue.VALUE_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;

  /** Memory of an attribute without its texts, including what turns it into a label. */
  private static final int ATTRIBUTE_BYTES = 192;

  /** A longer list is not reused, since nothing would be charged for it. */
  private static final int KEPT_MAX = 128;

  /** Memory per byte of a text: as a string, translated or joined, and as bytes again. */
  private static final int TEXT_COPIES = 6;

  /**
   * Stands for the text of an attribute that is not UTF-8, so that only the series which get it in
   * a label are refused. No decoded text has two low surrogates in a row.
   */
  private static final String NOT_UTF8 = "\udc00\udc00";

  /** Equal attributes of a request are mostly one object, which makes its label only once. */
  static final class Attribute {
    private final String key;
    private final String text;
    private @Nullable String labelName;
    private byte @Nullable [] label;

    Attribute(String key, String text) {
      this.key = key;
      this.text = text;
    }

    String key() {
      return key;
    }

    String text() {
      return text;
    }

    long hash() {
      return Fingerprint.mix(key.hashCode(), text.hashCode());
    }

    String labelName() {
      if (labelName == null) {
        labelName = Attributes.labelName(key);
      }
      return labelName;
    }

    /** Encoded. */
    byte[] label() {
      if (label == null) {
        label = PointLabels.encode(labelName(), text);
      }
      return label;
    }
  }

  private final BudgetScope meter;
  private final Repeats<Attribute> repeats;
  private List<Attribute> all = new ArrayList<>();
  private boolean isUtf8 = true;

  /** The owner releases what the attributes are charged. */
  Attributes(BudgetScope meter, Repeats<Attribute> repeats) {
    this.repeats = repeats;
    this.meter = meter;
  }

  /** Charges the next length-delimited field as a text, without reading it. */
  static void chargeText(ProtoReader cursor, BudgetScope meter) throws MalformedMessage {
    meter.fill((long) TEXT_COPIES * nextLength(cursor));
  }

  private static int nextLength(ProtoReader cursor) throws MalformedMessage {
    int start = cursor.position();
    int end = cursor.lengthDelimitedEnd();
    cursor.moveTo(start);
    return end - start;
  }

  /** Reads a string field. The reader is past it also if it is not UTF-8. */
  static String text(ProtoReader cursor) throws MalformedMessage, CharacterCodingException {
    int end = cursor.lengthDelimitedEnd();
    int start = cursor.position();
    cursor.moveTo(end);
    return TextInput.decode(cursor.bytes(), start, end - start);
  }

  /** The name of a label that is made of an attribute that is not UTF-8. */
  static Optional<String> labelNotUtf8(Map<String, String> labels) {
    return labels.entrySet().stream()
        .filter(label -> label.getValue().contains(NOT_UTF8))
        .map(Map.Entry::getKey)
        .findFirst();
  }

  /** If not, check the labels that are made of these attributes with {@link #labelNotUtf8}. */
  boolean isUtf8() {
    return isUtf8;
  }

  void clear() {
    isUtf8 = true;
    if (all.size() > KEPT_MAX) {
      all = new ArrayList<>();
    }
    all.clear();
  }

  List<Attribute> all() {
    return all;
  }

  void add(ProtoReader field) throws MalformedMessage {
    int end = field.lengthDelimitedEnd();
    int start = field.position();
    field.moveTo(end);
    long bytes = ATTRIBUTE_BYTES + (long) TEXT_COPIES * (end - start);
    meter.fill(bytes);
    Attribute attribute = repeats.find(start, end);
    if (attribute == null) {
      long mark = meter.usedBytes();
      attribute = read(new ProtoReader(field.bytes(), start, end));
      // A list or map has to be charged more each time, and other bytes have to be noticed.
      if (meter.usedBytes() == mark && isUtf8) {
        repeats.keep(start, end, attribute, bytes);
      }
    }
    all.add(attribute);
  }

  private Attribute read(ProtoReader cursor) throws MalformedMessage {
    String key = "";
    String text = "";
    boolean isValid = true;
    while (cursor.hasMore()) {
      int tag = cursor.tag();
      int start = cursor.position();
      try {
        switch (tag) {
          case KEY -> key = text(cursor);
          case VALUE -> text = AttributeText.of(cursor.message(), meter);
          default -> cursor.skip(tag);
        }
      } catch (CharacterCodingException e) {
        isValid = false;
        if (tag == KEY) {
          cursor.moveTo(start);
          key = cursor.text(); // to name the label in the refusal
        }
      }
    }
    isUtf8 &= isValid;
    return new Attribute(key, isValid ? text : NOT_UTF8);
  }

  @Nullable String get(String key) {
    for (Attribute attribute : all) {
      if (attribute.key.equals(key)) {
        return attribute.text;
      }
    }
    return null;
  }

  /**
   * Converts the attributes with wanted keys to labels. Values of keys that map to the same label
   * name are joined in key order.
   */
  Map<String, String> labels(Predicate<String> isWanted) {
    List<Attribute> sorted = new ArrayList<>(all);
    sorted.removeIf(attribute -> !isWanted.test(attribute.key));
    sorted.sort(Comparator.comparing(Attribute::key));
    Map<String, String> labels = new TreeMap<>();
    Map<String, StringBuilder> joined = new HashMap<>();
    for (Attribute attribute : sorted) {
      String name = attribute.labelName();
      String first = labels.putIfAbsent(name, attribute.text);
      if (first != null) {
        joined
            .computeIfAbsent(name, _ -> new StringBuilder(first))
            .append(';')
            .append(attribute.text);
      }
    }
    joined.forEach((name, texts) -> labels.put(name, texts.toString()));
    return labels;
  }

  /** Sets {@code job} and {@code instance} from the attributes of a resource. */
  void identify(Map<String, String> labels) {
    String service = get(SERVICE_NAME);
    if (service != null) {
      String namespace = get(SERVICE_NAMESPACE);
      labels.put(JOB, namespace == null ? service : namespace + "/" + service);
    }
    String instance = get(SERVICE_INSTANCE);
    if (instance != null) {
      labels.put(INSTANCE, instance);
    }
  }

  /**
   * Translates a key as Prometheus 3.5 does by default. Each character other than an ASCII letter,
   * digit or underscore becomes an underscore. A name that starts with a digit or a single
   * underscore is prefixed with {@code key}.
   */
  static String labelName(String key) {
    if (key.isEmpty()) {
      return "";
    }
    StringBuilder name = new StringBuilder(key.length() + 4);
    for (int i = 0; i < key.length(); ) {
      int c = key.codePointAt(i);
      name.append(isPlain(c) ? (char) c : '_');
      i += Character.charCount(c);
    }
    char first = name.charAt(0);
    if (first >= '0' && first <= '9') {
      name.insert(0, "key_");
    } else if (first == '_' && (name.length() == 1 || name.charAt(1) != '_')) {
      name.insert(0, "key");
    }
    return name.toString();
  }

  private static boolean isPlain(int c) {
    return c == '_' || MetricName.isLetterOrDigit(c);
  }

  /**
   * The text of an attribute's value, as the OpenTelemetry libraries give it: JSON for lists and
   * maps, which are sorted by key, Base64 for bytes.
   */
  static final class AttributeText {

    /** Deepest nesting of lists and maps. */
    static final int DEPTH_MAX = 32;

    private static final int STRING =
        Otlp.AnyValue.STRING_VALUE_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
    private static final int BOOL = Otlp.AnyValue.BOOL_VALUE_FIELD_NUMBER << TYPE_BITS | VARINT;
    private static final int INT = Otlp.AnyValue.INT_VALUE_FIELD_NUMBER << TYPE_BITS | VARINT;
    private static final int DOUBLE =
        Otlp.AnyValue.DOUBLE_VALUE_FIELD_NUMBER << TYPE_BITS | FIXED64;
    private static final int ARRAY =
        Otlp.AnyValue.ARRAY_VALUE_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
    private static final int MAP =
        Otlp.AnyValue.KVLIST_VALUE_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
    private static final int BYTES =
        Otlp.AnyValue.BYTES_VALUE_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
    private static final int ENTRY =
        Otlp.ArrayValue.VALUES_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
    private static final int KEY = Otlp.KeyValue.KEY_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
    private static final int VALUE =
        Otlp.KeyValue.VALUE_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;

    /** Memory of an element of a list or map, and of its place in the JSON. */
    private static final int ELEMENT_BYTES = 128;

    /** Further memory per byte of a list or map: in JSON, a byte may take six characters. */
    private static final int JSON_COPIES = 18;

    private static final double PLAIN_MIN = 1e-6;
    private static final double PLAIN_END = 1e21;

    private AttributeText() {}

    static String of(ProtoReader message, BudgetScope meter)
        throws MalformedMessage, CharacterCodingException {
      Object value = value(message, 0, meter);
      return switch (value) {
        case null -> "";
        case Double number when !Double.isFinite(number) ->
            "json: unsupported value: " + NumberText.plain(number);
        case Double number -> jsonNumber(number);
        case List<?> _, Map<?, ?> _ -> {
          StringBuilder json = new StringBuilder();
          yield appendValue(value, json) ? json.toString() : "";
        }
        default -> value.toString();
      };
    }

    /** Returns a String, Boolean, Long, Double, List, sorted Map or null. The last field wins. */
    private static @Nullable Object value(ProtoReader message, int depth, BudgetScope meter)
        throws MalformedMessage, CharacterCodingException {
      if (depth > DEPTH_MAX) {
        throw new MalformedMessage(
            "expected attributes nested at most " + DEPTH_MAX + " deep, found more");
      }
      Object value = null;
      while (message.hasMore()) {
        int tag = message.tag();
        if (depth == 0 && (tag == ARRAY || tag == MAP)) {
          meter.fill((long) JSON_COPIES * nextLength(message));
        }
        switch (tag) {
          case STRING -> value = text(message);
          case BOOL -> value = message.varint() != 0;
          case INT -> value = message.varint();
          case DOUBLE -> value = Double.longBitsToDouble(message.fixed64());
          case BYTES -> value = Base64.getEncoder().encodeToString(message.blob());
          case ARRAY -> value = list(message.message(), depth + 1, meter);
          case MAP -> value = map(message.message(), depth + 1, meter);
          default -> message.skip(tag);
        }
      }
      return value;
    }

    private static List<@Nullable Object> list(ProtoReader message, int depth, BudgetScope meter)
        throws MalformedMessage, CharacterCodingException {
      List<@Nullable Object> list = new ArrayList<>();
      while (message.findField(ENTRY)) {
        meter.fill(ELEMENT_BYTES);
        list.add(value(message.message(), depth, meter));
      }
      return list;
    }

    private static Map<String, @Nullable Object> map(
        ProtoReader message, int depth, BudgetScope meter)
        throws MalformedMessage, CharacterCodingException {
      Map<String, @Nullable Object> sorted = new TreeMap<>();
      while (message.findField(ENTRY)) {
        meter.fill(ELEMENT_BYTES);
        ProtoReader entry = message.message();
        String key = "";
        Object value = null;
        while (entry.hasMore()) {
          int tag = entry.tag();
          switch (tag) {
            case KEY -> key = text(entry);
            case VALUE -> value = value(entry.message(), depth, meter);
            default -> entry.skip(tag);
          }
        }
        sorted.put(key, value);
      }
      return sorted;
    }

    /** Formats as JavaScript does: an exponent only for very small and very large numbers. */
    private static String jsonNumber(double value) {
      double abs = Math.abs(value);
      if (abs == 0 || (abs >= PLAIN_MIN && abs < PLAIN_END)) {
        return NumberText.plain(value);
      }
      BigDecimal decimal = new BigDecimal(NumberText.plain(abs)).stripTrailingZeros();
      String digits = decimal.unscaledValue().toString();
      int exponent = decimal.precision() - decimal.scale() - 1;
      return (value < 0 ? "-" : "")
          + digits.charAt(0)
          + (digits.length() > 1 ? "." + digits.substring(1) : "")
          + (exponent < 0 ? "e-" : "e+")
          + Math.abs(exponent);
    }

    /** Returns false if JSON can't represent a number; the whole value then becomes empty. */
    private static boolean appendValue(@Nullable Object value, StringBuilder json) {
      boolean hasJson = true;
      String separator = "";
      switch (value) {
        case String text -> appendJson(text, json);
        case Double number -> {
          hasJson = Double.isFinite(number);
          json.append(hasJson ? jsonNumber(number) : "");
        }
        case List<?> list -> {
          json.append('[');
          for (Object each : list) {
            json.append(separator);
            hasJson &= appendValue(each, json);
            separator = ",";
          }
          json.append(']');
        }
        case Map<?, ?> map -> {
          json.append('{');
          for (Map.Entry<?, ?> entry : map.entrySet()) {
            json.append(separator);
            appendJson(String.valueOf(entry.getKey()), json);
            json.append(':');
            hasJson &= appendValue(entry.getValue(), json);
            separator = ",";
          }
          json.append('}');
        }
        case null, default -> json.append(value);
      }
      return hasJson;
    }

    /** Appends a JSON string. Escapes HTML characters too, as Go does. */
    static void appendJson(String text, StringBuilder json) {
      json.append('"');
      for (int i = 0; i < text.length(); i++) {
        char c = text.charAt(i);
        switch (c) {
          case '"', '\\' -> json.append('\\').append(c);
          case '\b' -> json.append("\\b");
          case '\f' -> json.append("\\f");
          case '\n' -> json.append("\\n");
          case '\r' -> json.append("\\r");
          case '\t' -> json.append("\\t");
          case '<', '>', '&', '\u2028', '\u2029' -> json.append(escaped(c));
          default -> json.append(c < ' ' ? escaped(c) : String.valueOf(c));
        }
      }
      json.append('"');
    }

    private static String escaped(char c) {
      return "\\u" + HexFormat.of().toHexDigits(c);
    }
  }
}
