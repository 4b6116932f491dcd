package io.rafttsdb.node.rules.template;

import io.rafttsdb.node.rules.template.Values.Nil;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Go's {@code Sprint}, {@code Sprintln} and {@code Sprintf}. */
final class Format {

  /** Wider output would exceed the length limit anyway. */
  private static final int WIDTH_MAX = Template.LENGTH_MAX;

  private static final Pattern DIRECTIVE =
      Pattern.compile(
          "%(?<flags>[-+# 0]*)(?<place>\\[\\d{1,3}])?(?<width>\\d{1,7}|\\*)?"
              + "(?:\\.(?<precision>\\d{1,7}|\\*)?)?(?<last>\\[\\d{1,3}])?(?<verb>.)?",
          Pattern.DOTALL);

  /** The supported verbs. */
  private static final String VERBS = "%vTtdsqxXobOcUeEfFgG";

  /** The verbs whose alternate form ({@code #}) is supported. */
  private static final String SHARP_VERBS = "xXobq";

  private final BoundedText text = new BoundedText();
  private final List<Object> arguments;
  private int next;
  private boolean placed;

  private Format(List<Object> arguments) {
    this.arguments = arguments;
  }

  /** The first unsupported directive of a format; empty if there is none. */
  static String unsupported(String format) {
    Matcher directive = DIRECTIVE.matcher(format);
    while (directive.find()) {
      String verb = directive.group("verb");
      String flags = directive.group("flags");
      boolean pointer = verb != null && "pw".contains(verb);
      if (verb != null && (pointer || (flags.contains("#") && !SHARP_VERBS.contains(verb)))) {
        return "%" + (flags.contains("#") ? "#" : "") + verb;
      }
    }
    return "";
  }

  /** Puts a space between two values if neither is a string. */
  static String print(List<Object> values) {
    BoundedText text = new BoundedText();
    for (int i = 0; i < values.size(); i++) {
      if (i > 0 && !(values.get(i) instanceof String) && !(values.get(i - 1) instanceof String)) {
        text.append(" ");
      }
      Verbs.plain(values.get(i), text);
    }
    return text.toString();
  }

  static String println(List<Object> values) {
    BoundedText text = new BoundedText();
    for (int i = 0; i < values.size(); i++) {
      text.append(i > 0 ? " " : "");
      Verbs.plain(values.get(i), text);
    }
    return text.append("\n").toString();
  }

  /** As in Go, bad arguments are reported in the output. */
  static String printf(String format, List<Object> values) {
    return new Format(values).printf(format);
  }

  private String printf(String format) {
    Matcher directive = DIRECTIVE.matcher(format);
    int end = 0;
    while (directive.find()) {
      text.append(format.substring(end, directive.start()));
      end = directive.end();
      directive(directive);
    }
    text.append(format.substring(end));
    if (!placed && next < arguments.size()) {
      text.append("%!(EXTRA ");
      for (int i = next; i < arguments.size(); i++) {
        Object extra = arguments.get(i);
        text.append(i > next ? ", " : "").append(Values.type(extra));
        if (extra != Nil.NIL) {
          Verbs.plain(extra, text.append("="));
        }
      }
      text.append(")");
    }
    return text.toString();
  }

  private void directive(Matcher found) {
    String verb = found.group("verb");
    String flags = found.group("flags");
    place(found.group("place"));
    int width = size(found.group("width"), 0);
    if (width < 0) { // only possible with *
      flags += "-";
      width = -width;
    }
    boolean point = found.group().indexOf('.') >= 0 && !".".equals(verb);
    int precision = size(found.group("precision"), point ? 0 : -1);
    place(found.group("last"));
    if (verb == null) {
      text.append("%!(NOVERB)");
    } else if (verb.equals("%")) {
      text.append("%");
    } else if (next < 0 || next >= arguments.size()) {
      text.append("%!" + verb + (next < 0 || placed ? "(BADINDEX)" : "(MISSING)"));
    } else {
      Object value = arguments.get(next++);
      Verbs verbs = new Verbs(flags, width, precision, verb.charAt(0), text);
      if (VERBS.contains(verb)) {
        verbs.write(value);
      } else {
        verbs.wrong(value);
      }
    }
  }

  private void place(String place) {
    if (place != null) {
      next = Integer.parseInt(place, 1, place.length() - 1, 10) - 1;
      placed = true;
    }
  }

  private int size(String digits, int otherwise) {
    if (digits == null) {
      return otherwise;
    }
    if (!digits.equals("*")) {
      return Math.min(Integer.parseInt(digits), WIDTH_MAX);
    }
    if (next >= 0
        && next < arguments.size()
        && arguments.get(next) instanceof Long size
        && size >= -WIDTH_MAX
        && size <= WIDTH_MAX) {
      next++;
      return size.intValue();
    }
    throw new IllegalArgumentException(
        String.format(Locale.ROOT, "expected a whole number of at most %d for *", WIDTH_MAX));
  }
}
