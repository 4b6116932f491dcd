package io.rafttsdb.node.rules.template;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.rules.template.AlertValues.Sample;
import io.rafttsdb.node.rules.template.GoTime.GoDuration;
import io.rafttsdb.node.rules.template.Values.Arguments;
import io.rafttsdb.node.rules.template.Values.Nil;
import io.rafttsdb.promql.ast.NumberText;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Writes values to a text by one directive of Go's {@code fmt}.
 *
 * @param width in characters; 0 if absent
 * @param precision -1 if absent
 */
record Verbs(String flags, int width, int precision, char verb, BoundedText text) {

  private static final int PRECISION_DEFAULT = 6;
  private static final int MANTISSA_BITS = 52;

  /** Writes a value as {@code %v} does. */
  static void plain(Object value, BoundedText text) {
    new Verbs("", 0, -1, 'v', text).write(value);
  }

  void write(Object value) {

    if (verb == 'T') {
      pad(Values.type(value));
      return;
    }
    switch (value) {
      case Nil _ when verb == 'v' -> pad("<nil>");
      case Boolean truth when verb == 'v' || verb == 't' -> pad(truth.toString());
      case Long number when "vdboOxXcqU".indexOf(verb) >= 0 -> whole(number);
      case Double number when "veEfFgGxX".indexOf(verb) >= 0 -> real(number);
      case String string when "vsxXq".indexOf(verb) >= 0 -> string(string);
      case Map<?, ?> map -> sequence("map[", map.entrySet(), "]", this::entry);
      case Arguments(var values, _) -> write(values);
      case List<?> list -> sequence("[", list, "]", this::write);
      case GoTime _, GoDuration _ when "vsq".indexOf(verb) >= 0 -> string(value.toString());
      case Sample _, AlertValues _ ->
          sequence("{", Values.fields(value).entrySet(), "}", this::field);
      default -> wrong(value);
    }
  }

  /** Reports a verb that does not fit the value's type: {@code %!d(string=a)}. */
  void wrong(Object value) {
    text.append("%!" + verb + "(" + Values.type(value));
    if (value != Nil.NIL) {
      new Verbs(flags, width, precision, 'v', text.append("=")).write(value);
    }
    text.append(")");
  }

  private void entry(Map.Entry<?, ?> entry) {
    write(entry.getKey());
    text.append(":");
    write(entry.getValue());
  }

  private void field(Map.Entry<String, Object> field) {
    text.append(has('+') ? field.getKey() + ":" : "");
    write(field.getValue());
  }

  private <T> void sequence(String open, Collection<T> items, String close, Consumer<T> writer) {
    text.append(open);
    String separator = "";
    for (T item : items) {
      text.append(separator);
      writer.accept(item);
      separator = " ";
    }
    text.append(close);
  }

  private boolean has(char flag) {
    return flags.indexOf(flag) >= 0;
  }

  private void pad(String value) {
    pad(value, has('0') ? '0' : ' ');
  }

  private void pad(String value, char leading) {
    int missing = Math.max(0, width - value.codePointCount(0, value.length()));
    if (has('-')) {
      text.append(value).append(' ', missing);
    } else {
      text.append(leading, missing).append(value);
    }
  }

  /** The sign goes before the zero padding. */
  private void number(String sign, String digits) {
    int missing = width - sign.length() - digits.length();
    if (has('0') && !has('-') && missing > 0) {
      text.append(sign).append('0', missing).append(digits);
    } else {
      pad(sign + digits);
    }
  }

  private String sign(boolean negative) {
    boolean plus = has('+') && verb != 'v';
    return negative ? "-" : plus ? "+" : has(' ') ? " " : "";
  }

  private void whole(long value) {

    if (verb == 'c' || verb == 'q') {
      boolean isCharacter =
          value >= 0
              && value <= Character.MAX_CODE_POINT
              && Character.getType((int) value) != Character.SURROGATE;
      String character = isCharacter ? Character.toString((int) value) : "\ufffd";
      pad(verb == 'c' ? character : quoted(character, '\''));
      return;
    }
    if (verb == 'U') {
      pad(String.format(Locale.ROOT, "U+%04X", value));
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
    digits = "0".repeat(Math.max(0, precision - digits.length())) + digits;
    if (precision == 0 && value == 0) {
      digits = "";
    }
    String prefix = verb == 'O' ? "0o" : has('#') ? prefix() : "";
    digits = verb == 'X' ? digits.toUpperCase(Locale.ROOT) : digits;
    String sign = sign(value < 0);
    if (precision >= 0) {
      pad(sign + prefix + digits, ' ');
    } else {
      number(sign + prefix, digits);
    }
  }

  private String prefix() {
    return verb == 'o' ? "0" : "0" + verb;
  }

  private void real(double value) {
    if (Double.isNaN(value) || Double.isInfinite(value)) {
      String sign = sign(value < 0);
      if (sign.isEmpty() && !Double.isNaN(value)) {
        sign = "+";
      }
      pad(sign + (Double.isNaN(value) ? "NaN" : "Inf"), ' ');
      return;
    }
    boolean negative = Double.doubleToRawLongBits(value) < 0;
    String digits = digits(Math.abs(value));
    boolean upper = "EGX".indexOf(verb) >= 0;
    number(sign(negative), upper ? digits.toUpperCase(Locale.ROOT) : digits);
  }

  private String digits(double value) {
    int places = precision < 0 ? PRECISION_DEFAULT : precision;
    return switch (Character.toLowerCase(verb)) {
      case 'f' -> new BigDecimal(value).setScale(places, RoundingMode.HALF_EVEN).toPlainString();
      case 'e' -> scientific(new BigDecimal(value), places);
      case 'x' -> hexadecimal(value);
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
        + NumberText.exponent('e', exponent);
  }

  /** Go's %x of a float: a leading 1, a hexadecimal fraction and a binary exponent. */
  private String hexadecimal(double value) {
    if (value == 0) {
      return "0x0"
          + (precision > 0 ? "." + "0".repeat(precision) : "")
          + NumberText.exponent('p', 0);
    }
    int exponent =
        value < Double.MIN_NORMAL
            ? Math.getExponent(Math.scalb(value, MANTISSA_BITS)) - MANTISSA_BITS
            : Math.getExponent(value);
    int bits = precision < 0 ? MANTISSA_BITS : Math.min(MANTISSA_BITS, 4 * precision);
    double mantissa = Math.scalb(Math.rint(Math.scalb(value, bits - exponent)), -bits);
    exponent += Math.getExponent(mantissa); // rounding may have made it 2
    long fractionBits = Double.doubleToRawLongBits(mantissa) & ((1L << MANTISSA_BITS) - 1);
    String fraction = String.format(Locale.ROOT, "%013x", fractionBits);
    fraction =
        precision < 0
            ? fraction.replaceAll("0+$", "")
            : (fraction + "0".repeat(Math.max(0, precision - fraction.length())))
                .substring(0, precision);
    return "0x1" + (fraction.isEmpty() ? "" : "." + fraction) + NumberText.exponent('p', exponent);
  }

  private void string(String value) {

    if (verb == 'x' || verb == 'X') {
      pad(bytes(value));
      return;
    }
    String cut = value;
    if (precision >= 0 && precision < value.codePointCount(0, value.length())) {
      cut = value.substring(0, value.offsetByCodePoints(0, precision));
    }
    pad(verb == 'q' ? quoted(cut, '"') : cut);
  }

  private String bytes(String value) {
    byte[] bytes = value.getBytes(UTF_8);
    int count = precision < 0 ? bytes.length : Math.min(bytes.length, precision);
    boolean apart = has(' ');
    String format = verb == 'x' ? "%02x" : "%02X";
    String prefix = has('#') ? "0" + verb : "";
    BoundedText digits = new BoundedText();
    for (int i = 0; i < count; i++) {
      digits.append(apart && i > 0 ? " " : "").append(apart || i == 0 ? prefix : "");
      digits.append(String.format(Locale.ROOT, format, bytes[i]));
    }
    return digits.toString();
  }

  private String quoted(String value, char quote) {
    boolean plain = value.chars().noneMatch(c -> c == '`' || c == 0x7f || (c < ' ' && c != '\t'));
    if (has('#') && quote == '"' && plain) {
      return "`" + value + "`";
    }
    BoundedText quoted = new BoundedText().append(quote, 1);
    value.codePoints().forEach(c -> quoted.append(escaped(c, quote, has('+'))));
    return quoted.append(quote, 1).toString();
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
