package io.rafttsdb.node.template;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.template.Format.Directive;
import io.rafttsdb.node.template.GoTime.GoDuration;
import io.rafttsdb.node.template.Template.BoundedText;
import io.rafttsdb.node.template.Values.Arguments;
import io.rafttsdb.node.template.Values.Nil;
import io.rafttsdb.promql.ast.NumberText;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SequencedMap;

/** Writes one value by a verb of Go's {@code fmt}. */
final class Verbs {

  private static final int PRECISION_DEFAULT = 6;
  private static final int MANTISSA_BITS = 52;

  private Verbs() {}

  static void write(Object value, Directive directive, BoundedText text) {
    char verb = directive.verb();
    if (verb == 'T') {
      pad(Values.type(value), directive, text);
      return;
    }
    switch (value) {
      case Nil _ when verb == 'v' -> pad("<nil>", directive, text);
      case Boolean truth when verb == 'v' || verb == 't' -> pad(truth.toString(), directive, text);
      case Long number when "vdboOxXcqU".indexOf(verb) >= 0 -> whole(number, directive, text);
      case Double number when "veEfFgGxX".indexOf(verb) >= 0 -> real(number, directive, text);
      case String string when "vsxXq".indexOf(verb) >= 0 -> string(string, directive, text);
      case Map<?, ?> map -> map(map, directive, text);
      case Arguments(var values, _) -> map(values, directive, text);
      case List<?> list -> list(list, directive, text);
      case GoTime _, GoDuration _ when "vsq".indexOf(verb) >= 0 ->
          string(value.toString(), directive, text);
      default -> {
        SequencedMap<String, Object> fields = Values.fields(value);
        if (fields.isEmpty()) {
          wrong(value, directive, text);
        } else {
          struct(fields, directive, text);
        }
      }
    }
  }

  /** Reports a verb that does not fit the value's type: {@code %!d(string=a)}. */
  static void wrong(Object value, Directive directive, BoundedText text) {
    text.append("%!" + directive.verb() + "(" + Values.type(value));
    if (value != Nil.NIL) {
      Directive plain =
          new Directive(directive.flags(), directive.width(), directive.precision(), 'v');
      write(value, plain, text.append("="));
    }
    text.append(")");
  }

  private static void map(Map<?, ?> map, Directive directive, BoundedText text) {
    text.append("map[");
    String separator = "";
    for (Map.Entry<?, ?> entry : map.entrySet()) {
      write(entry.getKey(), directive, text.append(separator));
      write(entry.getValue(), directive, text.append(":"));
      separator = " ";
    }
    text.append("]");
  }

  private static void list(List<?> list, Directive directive, BoundedText text) {
    text.append("[");
    String separator = "";
    for (Object element : list) {
      write(element, directive, text.append(separator));
      separator = " ";
    }
    text.append("]");
  }

  private static void struct(
      SequencedMap<String, Object> fields, Directive directive, BoundedText text) {
    text.append("{");
    String separator = "";
    for (Map.Entry<String, Object> field : fields.entrySet()) {
      text.append(separator).append(directive.has('+') ? field.getKey() + ":" : "");
      write(field.getValue(), directive, text);
      separator = " ";
    }
    text.append("}");
  }

  private static void pad(String value, Directive directive, BoundedText text) {
    int missing = Math.max(0, directive.width() - value.codePointCount(0, value.length()));
    if (directive.has('-')) {
      text.append(value).append(' ', missing);
    } else {
      text.append(directive.has('0') ? '0' : ' ', missing).append(value);
    }
  }

  /** The sign goes before the zero padding. */
  private static void number(String sign, String digits, Directive directive, BoundedText text) {
    int missing = directive.width() - sign.length() - digits.length();
    if (directive.has('0') && !directive.has('-') && missing > 0) {
      text.append(sign).append('0', missing).append(digits);
    } else {
      pad(sign + digits, directive, text);
    }
  }

  private static String sign(boolean negative, Directive directive) {
    boolean plus = directive.has('+') && directive.verb() != 'v';
    return negative ? "-" : plus ? "+" : directive.has(' ') ? " " : "";
  }

  private static void whole(long value, Directive directive, BoundedText text) {
    char verb = directive.verb();
    if (verb == 'c' || verb == 'q') {
      String character =
          Character.isValidCodePoint((int) value) ? Character.toString((int) value) : "\ufffd";
      pad(verb == 'c' ? character : quoted(character, '\'', directive), directive, text);
      return;
    }
    if (verb == 'U') {
      pad(String.format(Locale.ROOT, "U+%04X", value), directive, text);
      return;
    }
    int radix =
        switch (verb) {
          case 'b' -> 2;
          case 'o', 'O' -> 8;
          case 'x', 'X' -> 16;
          default -> 10;
        };
    String digits = Long.toString(value, radix).replace("-", "");
    digits = "0".repeat(Math.max(0, directive.precision() - digits.length())) + digits;
    if (directive.precision() == 0 && value == 0) {
      digits = "";
    }
    String prefix = verb == 'O' ? "0o" : directive.has('#') ? prefix(verb) : "";
    digits = verb == 'X' ? digits.toUpperCase(Locale.ROOT) : digits;
    String sign = sign(value < 0, directive);
    if (directive.precision() >= 0) {
      pad(
          sign + prefix + digits,
          new Directive(directive.flags().replace("0", ""), directive.width(), -1, verb),
          text);
    } else {
      number(sign + prefix, digits, directive, text);
    }
  }

  private static String prefix(char verb) {
    return verb == 'o' ? "0" : "0" + verb;
  }

  private static void real(double value, Directive directive, BoundedText text) {
    if (Double.isNaN(value) || Double.isInfinite(value)) {
      String sign = sign(value < 0, directive);
      if (sign.isEmpty() && !Double.isNaN(value)) {
        sign = "+";
      }
      Directive spaces =
          new Directive(
              directive.flags().replace("0", ""), directive.width(), -1, directive.verb());
      pad(sign + (Double.isNaN(value) ? "NaN" : "Inf"), spaces, text);
      return;
    }
    boolean negative = Double.doubleToRawLongBits(value) < 0;
    String digits =
        digits(Math.abs(value), Character.toLowerCase(directive.verb()), directive.precision());
    boolean upper = "EGX".indexOf(directive.verb()) >= 0;
    number(
        sign(negative, directive),
        upper ? digits.toUpperCase(Locale.ROOT) : digits,
        directive,
        text);
  }

  private static String digits(double value, char verb, int precision) {
    int places = precision < 0 ? PRECISION_DEFAULT : precision;
    return switch (verb) {
      case 'f' -> new BigDecimal(value).setScale(places, RoundingMode.HALF_EVEN).toPlainString();
      case 'e' -> scientific(new BigDecimal(value), places);
      case 'x' -> hexadecimal(value, precision);
      default ->
          precision < 0
              ? NumberText.general(value)
              : NumberText.rounded(value, Math.max(1, precision));
    };
  }

  private static String scientific(BigDecimal value, int places) {
    BigDecimal digits = value.round(new MathContext(places + 1, RoundingMode.HALF_EVEN));
    int exponent = value.signum() == 0 ? 0 : digits.precision() - digits.scale() - 1;
    return digits.movePointLeft(exponent).setScale(places, RoundingMode.UNNECESSARY).toPlainString()
        + power('e', exponent);
  }

  private static String power(char letter, int exponent) {
    return String.format(
        Locale.ROOT, "%c%s%02d", letter, exponent < 0 ? "-" : "+", Math.abs(exponent));
  }

  /** Go's %x of a float: a leading 1, a hexadecimal fraction and a binary exponent. */
  private static String hexadecimal(double value, int precision) {
    if (value == 0) {
      return "0x0" + (precision > 0 ? "." + "0".repeat(precision) : "") + power('p', 0);
    }
    int exponent = Math.getExponent(value);
    long mantissa = Double.doubleToRawLongBits(value) & ((1L << MANTISSA_BITS) - 1);
    if (exponent < Double.MIN_EXPONENT) { // subnormal: no implicit leading bit
      int shift = Long.numberOfLeadingZeros(mantissa) - (Long.SIZE - 1 - MANTISSA_BITS);
      mantissa <<= shift;
      exponent = Double.MIN_EXPONENT - shift;
    } else {
      mantissa |= 1L << MANTISSA_BITS;
    }
    int dropped = precision < 0 ? 0 : Math.max(0, MANTISSA_BITS - 4 * precision);
    BigDecimal rounded =
        new BigDecimal(mantissa)
            .divide(new BigDecimal(1L << dropped))
            .setScale(0, RoundingMode.HALF_EVEN);
    mantissa = rounded.longValueExact() << dropped;
    if (mantissa >>> (MANTISSA_BITS + 1) != 0) {
      mantissa >>>= 1;
      exponent++;
    }
    String fraction = String.format(Locale.ROOT, "%013x", mantissa & ((1L << MANTISSA_BITS) - 1));
    fraction =
        precision < 0
            ? fraction.replaceAll("0+$", "")
            : (fraction + "0".repeat(Math.max(0, precision - fraction.length())))
                .substring(0, precision);
    return "0x1" + (fraction.isEmpty() ? "" : "." + fraction) + power('p', exponent);
  }

  private static void string(String value, Directive directive, BoundedText text) {
    char verb = directive.verb();
    if (verb == 'x' || verb == 'X') {
      pad(bytes(value, directive), directive, text);
      return;
    }
    String cut = value;
    if (directive.precision() >= 0
        && directive.precision() < value.codePointCount(0, value.length())) {
      cut = value.substring(0, value.offsetByCodePoints(0, directive.precision()));
    }
    pad(verb == 'q' ? quoted(cut, '"', directive) : cut, directive, text);
  }

  private static String bytes(String value, Directive directive) {
    byte[] bytes = value.getBytes(UTF_8);
    int count =
        directive.precision() < 0 ? bytes.length : Math.min(bytes.length, directive.precision());
    boolean apart = directive.has(' ');
    String format = directive.verb() == 'x' ? "%02x" : "%02X";
    String prefix = directive.has('#') ? "0" + directive.verb() : "";
    BoundedText text = new BoundedText();
    for (int i = 0; i < count; i++) {
      text.append(apart && i > 0 ? " " : "").append(apart || i == 0 ? prefix : "");
      text.append(String.format(Locale.ROOT, format, bytes[i]));
    }
    return text.toString();
  }

  private static String quoted(String value, char quote, Directive directive) {
    boolean plain = value.chars().noneMatch(c -> c == '`' || c == 0x7f || (c < ' ' && c != '\t'));
    if (directive.has('#') && quote == '"' && plain) {
      return "`" + value + "`";
    }
    BoundedText text = new BoundedText().append(quote, 1);
    value.codePoints().forEach(c -> text.append(escaped(c, quote, directive.has('+'))));
    return text.append(quote, 1).toString();
  }

  private static String escaped(int c, char quote, boolean ascii) {
    int named = "\u0007\b\f\n\r\t\u000b".indexOf(c);
    if (named >= 0) {
      return "\\" + "abfnrtv".charAt(named);
    }
    if (c == quote || c == '\\') {
      return "\\" + (char) c;
    }
    if (c < ' ' || c == 0x7f) {
      return String.format(Locale.ROOT, "\\x%02x", c);
    }
    if (c > 0x7f && (ascii || !isPrintable(c))) {
      return String.format(Locale.ROOT, c > 0xffff ? "\\U%08x" : "\\u%04x", c);
    }
    return Character.toString(c);
  }

  /** Go's {@code unicode.IsPrint}: the ASCII space is the only printable space. */
  static boolean isPrintable(int c) {
    if (c == ' ') {
      return true;
    }
    return switch (Character.getType(c)) {
      case Character.CONTROL,
          Character.FORMAT,
          Character.SURROGATE,
          Character.PRIVATE_USE,
          Character.UNASSIGNED,
          Character.SPACE_SEPARATOR,
          Character.LINE_SEPARATOR,
          Character.PARAGRAPH_SEPARATOR ->
          false;
      default -> true;
    };
  }
}
