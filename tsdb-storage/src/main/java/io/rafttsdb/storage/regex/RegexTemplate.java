package io.rafttsdb.storage.regex;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A replacement with {@code $1}, {@code ${1}}, {@code $name}, {@code ${name}} and {@code $$}, as Go
 * expands it: a name is as long as it can be, and a missing group is empty.
 */
public final class RegexTemplate {

  private static final int GROUP_DIGITS_MAX = 3;
  private static final int NO_GROUP = -1;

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
    long _ = expand(match, pattern, expanded);
    return expanded.toString();
  }

  /** The length of what {@link #expand(Matcher, Pattern)} returns, without allocating that. */
  public long length(Matcher match, Pattern pattern) {
    return expand(match, pattern, null);
  }

  /** Returns the length of the expansion, and appends it to {@code out} if there is one. */
  private long expand(Matcher match, Pattern pattern, @Nullable StringBuilder out) {
    long length = 0;
    int at = 0;
    while (at < text.length()) {
      int dollar = text.indexOf('$', at);
      if (dollar < 0) {
        return length + copy(at, text.length(), out);
      }
      boolean braces = text.startsWith("{", dollar + 1);
      int nameFrom = dollar + (braces ? 2 : 1);
      int nameTo = endOfName(nameFrom);
      if (nameTo == nameFrom || (braces && !text.startsWith("}", nameTo))) {
        length += copy(at, dollar + 1, out); // without a name the sign stays
        at = dollar + (text.startsWith("$$", dollar) ? 2 : 1);
        continue;
      }
      length += copy(at, dollar, out);
      int group = group(text.substring(nameFrom, nameTo), match, pattern);
      if (group != NO_GROUP) {
        length += match.end(group) - match.start(group);
        if (out != null) {
          out.append(match.group(group));
        }
      }
      at = braces ? nameTo + 1 : nameTo;
    }
    return length;
  }

  private int copy(int from, int to, @Nullable StringBuilder out) {
    if (out != null) {
      out.append(text, from, to);
    }
    return to - from;
  }

  private int endOfName(int from) {
    int end = from;
    while (end < text.length() && isNamePart(text.charAt(end))) {
      end++;
    }
    return end;
  }

  private static boolean isNamePart(char c) {
    return Character.isLetterOrDigit(c) || c == '_';
  }

  /** The number of the group with this name or number, if it took part in the match. */
  private static int group(String name, Matcher match, Pattern pattern) {
    if (name.length() <= GROUP_DIGITS_MAX && name.chars().allMatch(c -> c >= '0' && c <= '9')) {
      int number = Integer.parseInt(name);
      return number > match.groupCount() || match.start(number) < 0 ? NO_GROUP : number;
    }
    // Of several groups with this name, the first that took part in the match counts.
    for (int earlier = 0; ; earlier++) {
      Integer number = pattern.namedGroups().get(RegexSyntax.groupName(name, earlier));
      if (number == null) {
        return NO_GROUP;
      }
      if (match.start(number) >= 0) {
        return number;
      }
    }
  }
}
