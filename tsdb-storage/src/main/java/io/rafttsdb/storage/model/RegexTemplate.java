package io.rafttsdb.storage.model;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;

/**
 * A replacement with {@code $1}, {@code ${1}}, {@code $name}, {@code ${name}} and {@code $$}, as Go
 * expands it: a name is as long as it can be, and a missing group is empty.
 */
public final class RegexTemplate {

  private static final int GROUP_DIGITS_MAX = 3;

  private final String text;

  public RegexTemplate(String text) {
    this.text = text;
  }

  /**
   * Substitutes the captured groups.
   *
   * @param match a successful match of the pattern
   */
  public String expand(Matcher match, Pattern pattern) {
    StringBuilder expanded = new StringBuilder();
    int at = 0;
    while (at < text.length()) {
      int dollar = text.indexOf('$', at);
      if (dollar < 0) {
        dollar = text.length();
      }
      expanded.append(text, at, dollar);
      at = dollar < text.length() ? reference(dollar + 1, match, pattern, expanded) : dollar;
    }
    return expanded.toString();
  }

  /**
   * Expands the reference after a dollar sign and returns its end. Without a name the sign stays.
   */
  private int reference(int from, Matcher match, Pattern pattern, StringBuilder expanded) {
    if (text.startsWith("$", from)) {
      expanded.append('$');
      return from + 1;
    }
    boolean braces = text.startsWith("{", from);
    int nameFrom = braces ? from + 1 : from;
    int nameTo = nameFrom;
    while (nameTo < text.length() && isNamePart(text.charAt(nameTo))) {
      nameTo++;
    }
    boolean closed = !braces || text.startsWith("}", nameTo);
    if (nameTo == nameFrom || !closed) {
      expanded.append('$');
      return from;
    }
    expanded.append(group(text.substring(nameFrom, nameTo), match, pattern));
    return braces ? nameTo + 1 : nameTo;
  }

  private static boolean isNamePart(char c) {
    return Character.isLetterOrDigit(c) || c == '_';
  }

  private static String group(String name, Matcher match, Pattern pattern) {
    if (name.length() <= GROUP_DIGITS_MAX && name.chars().allMatch(c -> c >= '0' && c <= '9')) {
      int number = Integer.parseInt(name);
      String value = number > match.groupCount() ? null : match.group(number);
      return value == null ? "" : value;
    }
    // Of several groups with this name, the first that took part in the match counts.
    for (int earlier = 0; ; earlier++) {
      Integer number = pattern.namedGroups().get(RegexSyntax.groupName(name, earlier));
      String value = number == null ? "" : match.group(number);
      if (value != null) {
        return value;
      }
    }
  }
}
