package io.rafttsdb.promql.ast;

import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/** Strings and names as PromQL text. */
public final class Quoting {

  /** Keywords other than operators and aggregations, in lower case. */
  public static final Set<String> KEYWORDS =
      Set.of("by", "without", "on", "ignoring", "group_left", "group_right", "bool", "offset");

  private static final Set<String> VALUE_WORDS = Set.of("inf", "nan", "start", "end");

  private static final Pattern LABEL_NAME = Pattern.compile("[a-zA-Z_][a-zA-Z0-9_]*");
  private static final Pattern METRIC_NAME = Pattern.compile("[a-zA-Z_:][a-zA-Z0-9_:]*");

  private Quoting() {}

  /** Whether a name is a reserved word; a metric with such a name is printed in quotes. */
  static boolean isWord(String name) {
    String word = name.toLowerCase(Locale.ROOT);
    return KEYWORDS.contains(word)
        || VALUE_WORDS.contains(word)
        || BinaryOp.of(word) != null
        || AggregateOp.of(word) != null;
  }

  public static boolean isPlainMetricName(String name) {
    return METRIC_NAME.matcher(name).matches();
  }

  public static boolean isPlainLabelName(String name) {
    return LABEL_NAME.matcher(name).matches();
  }

  /** In double quotes, with only the escapes that the exposition formats have. */
  public static String exposition(String text) {
    return '"' + expositionEscaped(text) + '"';
  }

  /** With the escapes of {@link #exposition}, but no quotes. */
  public static String expositionEscaped(String text) {
    return text.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
  }

  /** In double quotes, with the escapes that the lexer reads back. */
  public static String quote(String text) {
    StringBuilder quoted = new StringBuilder(text.length() + 2).append('"');
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      switch (c) {
        case '"' -> quoted.append("\\\"");
        case '\\' -> quoted.append("\\\\");
        case '\n' -> quoted.append("\\n");
        case '\r' -> quoted.append("\\r");
        case '\t' -> quoted.append("\\t");
        default -> {
          if (c < ' ' || c == 0x7f) {
            quoted.append("\\x").append(Character.forDigit(c >> 4, 16));
            quoted.append(Character.forDigit(c & 15, 16));
          } else {
            quoted.append(c);
          }
        }
      }
    }
    return quoted.append('"').toString();
  }

  public static String labelName(String name) {
    return isPlainLabelName(name) ? name : quote(name);
  }
}
