package io.rafttsdb.node.text;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Hides the credentials in URLs. People paste passwords without encoding them, so one may hold a
 * slash or an at sign, and ends only at the last at sign. Hiding too much is the smaller harm.
 */
public final class Passwords {

  public static final String HIDDEN = "xxx";

  /** It ends at a quote, so that JSON stays valid. */
  private static final Pattern AFTER_SCHEME = Pattern.compile("(?<=://)[^\\s\"]++");

  private static final Pattern SCHEME = Pattern.compile("[a-zA-Z][a-zA-Z0-9+.-]*+://");

  /** An answer may well end with fewer of a secret's first characters by chance. */
  private static final int TELLING_CHARS_MIN = 4;

  private Passwords() {}

  /** For running text, such as a line of the log. */
  public static String hiddenInText(String text) {
    return text.indexOf('@') < 0
        ? text
        : AFTER_SCHEME
            .matcher(text)
            .replaceAll(url -> Matcher.quoteReplacement(withoutUser(url.group())));
  }

  /** For what was given as an address, however malformed. Its query may hold a token too. */
  public static String hiddenInAddress(String address) {
    Matcher scheme = SCHEME.matcher(address);
    int start = scheme.lookingAt() ? scheme.end() : 0;
    int query = address.indexOf('?');
    if (query < 0) {
      return address.substring(0, start) + withoutUser(address.substring(start));
    }
    return address.lastIndexOf('@') > query // in the password, or in the query
        ? address.substring(0, start) + HIDDEN
        : hiddenInAddress(address.substring(0, query)) + "?" + HIDDEN;
  }

  /**
   * For the answer of a server that was sent this secret, since some error pages repeat the
   * request's headers. The answer may have been cut off in the middle of it.
   */
  public static String hiddenInAnswer(String answer, String secret) {
    String text = answer.replace(secret, HIDDEN);
    for (int length = secret.length() - 1; length >= TELLING_CHARS_MIN; length--) {
      if (text.regionMatches(text.length() - length, secret, 0, length)) {
        return text.substring(0, text.length() - length) + HIDDEN;
      }
    }
    return text;
  }

  private static String withoutUser(String text) {
    int at = text.lastIndexOf('@');
    return at < 0 ? text : HIDDEN + text.substring(at);
  }
}
