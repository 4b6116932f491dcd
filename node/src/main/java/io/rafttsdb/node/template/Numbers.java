package io.rafttsdb.node.template;

import java.util.regex.Pattern;

/** Numbers as Go reads them: a Long, or a Double where it has a point or an exponent. */
final class Numbers {

  private static final Pattern WHOLE =
      Pattern.compile(
          "[+-]?(0[xX](_?[0-9a-fA-F])+|0[bB](_?[01])+|0[oO]?(_?[0-7])+|0|[1-9](_?\\d)*)");

  private static final Pattern DECIMAL =
      Pattern.compile("[+-]?(\\d(_?\\d)*\\.?(\\d(_?\\d)*)?|\\.\\d(_?\\d)*)([eE][+-]?\\d(_?\\d)*)?");

  private static final Pattern HEXADECIMAL =
      Pattern.compile("[+-]?0[xX][0-9a-fA-F]*\\.?[0-9a-fA-F]*[pP][+-]?\\d+");

  private static final Pattern INFINITE = Pattern.compile("(?i)[+-]?(inf|infinity)");

  private Numbers() {}

  /**
   * Parses a Go number literal: a Long, or a Double if it has a point or an exponent; nil if it is
   * invalid or overflows 64 bits.
   */
  static Object parse(String text) {
    if (WHOLE.matcher(text).matches()) {
      try {
        return whole(text.replace("_", ""));
      } catch (NumberFormatException e) {
        return Nil.NIL;
      }
    }
    boolean decimal = DECIMAL.matcher(text).matches() || HEXADECIMAL.matcher(text).matches();
    return decimal ? finite(text.replace("_", "")) : Nil.NIL;
  }

  private static Object finite(String text) {
    double value = Double.parseDouble(text);
    return Double.isInfinite(value) ? Nil.NIL : (Object) value;
  }

  private static long whole(String text) {
    String sign = text.startsWith("-") ? "-" : "";
    String digits = text.startsWith("-") || text.startsWith("+") ? text.substring(1) : text;
    if (digits.length() == 1 || digits.charAt(0) != '0') {
      return Long.parseLong(sign + digits);
    }
    return switch (Character.toLowerCase(digits.charAt(1))) {
      case 'x' -> Long.parseLong(sign + digits.substring(2), 16);
      case 'b' -> Long.parseLong(sign + digits.substring(2), 2);
      case 'o' -> Long.parseLong(sign + digits.substring(2), 8);
      default -> Long.parseLong(sign + digits, 8);
    };
  }

  /** Parses a string argument where a function expects a number; nil if it is not one. */
  static Object parseFloat(String text) {
    if (text.equalsIgnoreCase("nan")) {
      return Double.NaN;
    }
    if (INFINITE.matcher(text).matches()) {
      return text.startsWith("-") ? Double.NEGATIVE_INFINITY : Double.POSITIVE_INFINITY;
    }
    boolean plain = text.indexOf('_') < 0;
    boolean decimal = DECIMAL.matcher(text).matches() || HEXADECIMAL.matcher(text).matches();
    return plain && decimal ? finite(text) : Nil.NIL;
  }
}
