package io.rafttsdb.node.rules.template;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.rules.template.AlertValues.Sample;
import io.rafttsdb.node.rules.template.GoTime.GoDuration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SequencedMap;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Go's values and their operations. They are represented as Boolean, Long (for int), Double,
 * String, a map for labels, a list for samples, {@link Arguments} for a map of any values, {@link
 * Nil}, {@link GoTime} and {@link GoDuration}.
 */
final class Values {

  // Possessive, so that a long number neither overflows the stack nor takes quadratic time.
  private static final String DIGITS = "\\d(?:_?\\d)*+";

  private static final Pattern WHOLE =
      Pattern.compile(
          "[+-]?(0[xX](?:_?[0-9a-fA-F])++|0[bB](?:_?[01])++|0[oO]?(?:_?[0-7])++|0"
              + "|[1-9](?:_?\\d)*+)");

  private static final Pattern DECIMAL =
      Pattern.compile("[+-]?(N\\.?(N)?|\\.N)([eE][+-]?N)?".replace("N", DIGITS));

  private static final Pattern HEXADECIMAL =
      Pattern.compile("[+-]?0[xX][0-9a-fA-F]*+\\.?[0-9a-fA-F]*+[pP][+-]?\\d+");

  private static final Pattern INFINITE = Pattern.compile("(?i)[+-]?(inf|infinity)");

  private Values() {}

  /**
   * The result of {@code args}.
   *
   * @param height nesting depth of such maps, including this one; limited because printing recurses
   */
  record Arguments(SortedMap<String, Object> values, int height) {

    private static final int HEIGHT_MAX = 20;

    static Arguments of(List<Object> arguments) {
      SortedMap<String, Object> named = new TreeMap<>();
      int height = 1;
      for (Object argument : arguments) {
        named.put("arg" + named.size(), argument);
        height = argument instanceof Arguments inner ? Math.max(height, inner.height + 1) : height;
      }
      if (height > HEIGHT_MAX) {
        throw new IllegalArgumentException("expected at most " + HEIGHT_MAX + " levels, got more");
      }
      return new Arguments(named, height);
    }
  }

  /** The fields of a Go struct in order; empty for any other value. */
  static SequencedMap<String, Object> fields(Object value) {
    SequencedMap<String, Object> fields = new LinkedHashMap<>();
    if (value instanceof Sample(SortedMap<String, String> labels, double number)) {
      fields.put("Labels", labels);
      fields.put("Value", number);
    } else if (value instanceof AlertValues alert) {
      fields.put("Labels", alert.labels());
      fields.put("ExternalLabels", alert.externalLabels());
      fields.put("ExternalURL", alert.externalUrl());
      fields.put("Value", alert.value());
    }
    return fields;
  }

  /** The type's name as Go's %T prints it. */
  static String type(Object value) {
    return switch (value) {
      case Nil _ -> "<nil>";
      case Boolean _ -> "bool";
      case Long _ -> "int";
      case Double _ -> "float64";
      case String _ -> "string";
      case Map<?, ?> _ -> "map[string]string";
      case Arguments _ -> "map[string]interface {}";
      case List<?> _ -> "template.queryResult";
      case Sample _ -> "*template.sample";
      case GoTime _ -> "*time.Time";
      case GoDuration _ -> "*time.Duration";
      default ->
          "struct { Labels map[string]string; ExternalLabels map[string]string; ExternalURL string;"
              + " Value interface {} }";
    };
  }

  /** Go's truth: a value is true if it is neither zero nor empty. */
  static boolean isTrue(Object value) {
    return switch (value) {
      case Nil _ -> false;
      case Boolean truth -> truth;
      case Long number -> number != 0;
      case Double number -> number != 0;
      case String text -> !text.isEmpty();
      case Map<?, ?> map -> !map.isEmpty();
      case Arguments(var values, _) -> !values.isEmpty();
      case List<?> list -> !list.isEmpty();
      default -> true;
    };
  }

  /** Strings are measured in bytes, as in Go. */
  static long length(Object value) {
    return switch (value) {
      case String text -> text.getBytes(UTF_8).length;
      case Map<?, ?> map -> map.size();
      case Arguments(var values, _) -> values.size();
      case List<?> list -> list.size();
      default -> throw new IllegalArgumentException("a " + type(value) + " has no length");
    };
  }

  /** Indexes a list, map or string; a missing key gives the zero value. */
  static Object element(Object of, Object key) {
    return switch (of) {
      case Map<?, ?> labels when key instanceof String -> {
        Object value = labels.get(key);
        yield value == null ? "" : value;
      }
      case Arguments(var values, _) when key instanceof String name ->
          values.getOrDefault(name, Nil.NIL);
      case List<?> list when key instanceof Long index -> list.get(checkIndex(index, list.size()));
      case String text when key instanceof Long index -> {
        byte[] bytes = text.getBytes(UTF_8);
        yield (long) (bytes[checkIndex(index, bytes.length)] & 0xff);
      }
      default ->
          throw new IllegalArgumentException("a " + type(of) + " has no element by a " + type(key));
    };
  }

  /** Slices a list, or a string by bytes. */
  static Object slice(Object of, int from, int to) {
    if (of instanceof String text) {
      return new String(text.getBytes(UTF_8), from, to - from, UTF_8);
    }
    if (of instanceof List<?> list) {
      return list.subList(from, to);
    }
    throw new IllegalArgumentException("a " + type(of) + " can't be cut");
  }

  static int checkIndex(long index, long end) {
    if (index < 0 || index >= end) {
      throw new IllegalArgumentException(
          "expected an index from 0 to below " + end + ", got " + index);
    }
    return (int) index;
  }

  static boolean equal(Object left, Object right) {
    if (left == Nil.NIL || right == Nil.NIL) {
      return left.equals(right);
    }
    checkKinds(left, right);
    if (left instanceof Double a && right instanceof Double b) {
      return a.doubleValue() == b.doubleValue(); // false for NaN, unlike equals
    }
    return left.equals(right);
  }

  static boolean less(Object left, Object right) {
    checkKinds(left, right);
    return switch (left) {
      case Long a when right instanceof Long b -> a < b;
      case Double a when right instanceof Double b -> a < b;
      case String a when right instanceof String b -> compare(a, b) < 0;
      default -> throw new IllegalArgumentException(type(left) + " has no order");
    };
  }

  static boolean lessOrEqual(Object left, Object right) {
    return less(left, right) || equal(left, right);
  }

  /** By code points, which is the order of UTF-8. */
  private static int compare(String left, String right) {
    return Arrays.compare(left.codePoints().toArray(), right.codePoints().toArray());
  }

  /** Go compares only values of the same kind; an int and a float are different kinds. */
  private static void checkKinds(Object left, Object right) {
    boolean basic =
        left instanceof Boolean
            || left instanceof Long
            || left instanceof Double
            || left instanceof String;
    if (!basic || left.getClass() != right.getClass()) {
      String hint = left instanceof Number && right instanceof Number ? ": write 5.0 for 5" : "";
      throw new IllegalArgumentException(
          "can't compare " + type(left) + " with " + type(right) + hint);
    }
  }

  /**
   * Parses a Go number literal: a Long, or a Double if it has a point or an exponent; nil if it is
   * invalid or overflows 64 bits.
   */
  static Object parseNumber(String text) {
    if (!WHOLE.matcher(text).matches()) {
      return finite(text);
    }
    String digits = text.replace("_", "").toLowerCase(Locale.ROOT);
    try {
      // Java reads Go's other prefixes, and writes the octal one without the letter.
      return digits.matches("[+-]?0b.*")
          ? Long.valueOf(digits.replace("0b", ""), 2)
          : Long.decode(digits.replace("0o", "0"));
    } catch (NumberFormatException e) {
      return Nil.NIL;
    }
  }

  private static Object finite(String text) {
    if (!DECIMAL.matcher(text).matches() && !HEXADECIMAL.matcher(text).matches()) {
      return Nil.NIL;
    }
    double value = Double.parseDouble(text.replace("_", ""));
    return Double.isInfinite(value) ? Nil.NIL : (Object) value;
  }

  /** Parses a string argument where a function expects a number; nil if it is not one. */
  static Object parseFloat(String text) {
    if (text.equalsIgnoreCase("nan")) {
      return Double.NaN;
    }
    if (INFINITE.matcher(text).matches()) {
      return text.startsWith("-") ? Double.NEGATIVE_INFINITY : Double.POSITIVE_INFINITY;
    }
    return text.indexOf('_') < 0 ? finite(text) : Nil.NIL;
  }

  /** Go's nil; also the value of a missing key in {@link Arguments}. */
  enum Nil {
    NIL
  }
}
