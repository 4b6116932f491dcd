package io.rafttsdb.node.template;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** HTML and JavaScript escaping, and case conversion. */
final class Escapes {

  /** A word continues after an apostrophe or a dot, as in "don't". */
  private static final Pattern WORD =
      Pattern.compile("[\\p{L}\\p{N}\\p{M}_]+(['.:\u2019\u00b7][\\p{L}\\p{N}\\p{M}_]+)*");

  private static final Pattern LETTER = Pattern.compile("\\p{L}");

  private Escapes() {}

  static String html(String text) {
    BoundedText escaped = new BoundedText();
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      switch (c) {
        case '"' -> escaped.append("&#34;");
        case '\'' -> escaped.append("&#39;");
        case '&' -> escaped.append("&amp;");
        case '<' -> escaped.append("&lt;");
        case '>' -> escaped.append("&gt;");
        case '\0' -> escaped.append("\ufffd");
        default -> escaped.append(c, 1);
      }
    }
    return escaped.toString();
  }

  static String javaScript(String text) {
    BoundedText escaped = new BoundedText();
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c == '\\' || c == '\'' || c == '"') {
        escaped.append('\\', 1).append(c, 1);
      } else if ("<>&=".indexOf(c) >= 0 || !(Verbs.isPrintable(c) || Character.isSurrogate(c))) {
        escaped.append(String.format(Locale.ROOT, "\\u%04X", (int) c));
      } else {
        escaped.append(c, 1);
      }
    }
    return escaped.toString();
  }

  /** Capitalizes the first letter of each word and leaves the others alone. */
  static String title(String text) {
    StringBuilder titled = new StringBuilder(text);
    Matcher word = WORD.matcher(text);
    while (word.find()) {
      Matcher letter = LETTER.matcher(text).region(word.start(), word.end());
      if (letter.find()) {
        titled.setCharAt(letter.start(), Character.toTitleCase(text.charAt(letter.start())));
      }
    }
    return titled.toString();
  }

  /** Maps each code point on its own, as Go does, so a German sharp s stays as it is. */
  static String upper(String text) {
    return text.codePoints()
        .map(Character::toUpperCase)
        .mapToObj(Character::toString)
        .collect(Collectors.joining());
  }

  static String lower(String text) {
    return text.codePoints()
        .map(Character::toLowerCase)
        .mapToObj(Character::toString)
        .collect(Collectors.joining());
  }
}
