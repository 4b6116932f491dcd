package io.rafttsdb.node.yaml;

import java.util.Iterator;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A no-break space in the indentation or after a key, as in text copied from a web page. YAML takes
 * it for a letter, and the resulting error does not show it. It is valid inside a longer value, so
 * this only serves to explain a refusal. Lines and columns count from 1.
 */
public record NoBreakSpace(int line, int column) {

  private static final Pattern MISPLACED =
      Pattern.compile("[ -]*+(?:[\\w.]++(?:: *+)?)?[\u00a0\u2007\u202f]");

  /** The first one in the lines with the given numbers. */
  public static Optional<NoBreakSpace> find(String yaml, IntPredicate lineNumbers) {
    Iterator<String> lines = yaml.lines().iterator();
    for (int line = 1; lines.hasNext(); line++) {
      Matcher space = MISPLACED.matcher(lines.next());
      if (space.lookingAt() && lineNumbers.test(line)) {
        return Optional.of(new NoBreakSpace(line, space.end()));
      }
    }
    return Optional.empty();
  }

  /** An addition to an error message about this text; empty if it has no such space. */
  public static String hint(String yaml) {
    return find(yaml, _ -> true)
        .map(at -> "; line " + at.line + " has a no-break space in column " + at.column)
        .orElse("");
  }
}
