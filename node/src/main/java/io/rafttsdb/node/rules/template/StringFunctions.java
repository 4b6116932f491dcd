package io.rafttsdb.node.rules.template;

import java.util.Locale;
import java.util.function.IntUnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The template functions on strings: escaping, case conversion and host names. */
final class StringFunctions {

  /**
   * A word continues after an apostrophe or a dot, as in "don't". Possessive, since a greedy group
   * recurses for each repetition.
   */
  private static final Pattern WORD =
      Pattern.compile("[\\p{L}\\p{N}\\p{M}_]++(?:['.:\u2019\u00b7][\\p{L}\\p{N}\\p{M}_]++)*+");

  private static final Pattern LETTER = Pattern.compile("\\p{L}");

  private StringFunctions() {}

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
    return mapped(text, Character::toUpperCase);
  }

  static String lower(String text) {
    return mapped(text, Character::toLowerCase);
  }

  private static String mapped(String text, IntUnaryOperator mapping) {
    StringBuilder mapped = new StringBuilder(text.length());
    text.codePoints().map(mapping).forEach(mapped::appendCodePoint);
    return mapped.toString();
  }

  /**
   * An instance's address, {@code host:port}.
   *
   * @param port empty where there is none
   */
  record HostPort(String host, String port) {

    /** An IPv6 address with a port is in brackets. */
    private static final Pattern BOTH =
        Pattern.compile("(?:\\[(?<inner>[^\\[\\]]*)]|(?<host>[^:\\[\\]]*)):(?<port>[^:\\[\\]]*)");

    private static final Pattern IP_V4 =
        Pattern.compile("((25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)(\\.(?!$)|$)){4}");

    /** Anything that is not {@code host:port} is taken as a bare host. */
    static HostPort of(String address) {
      Matcher both = BOTH.matcher(address);
      if (!both.matches()) {
        return new HostPort(address, "");
      }
      String inner = both.group("inner");
      return new HostPort(inner == null ? both.group("host") : inner, both.group("port"));
    }

    /** The first part of a host's name, with the port; an IP address stays as it is. */
    static String withoutDomain(String address) {
      HostPort both = of(address);
      if (IP_V4.matcher(both.host).matches() || both.host.indexOf(':') >= 0) {
        return address;
      }
      int dot = both.host.indexOf('.');
      String first = dot < 0 ? both.host : both.host.substring(0, dot);
      return both.port.isEmpty() ? first : first + ":" + both.port;
    }
  }
}
