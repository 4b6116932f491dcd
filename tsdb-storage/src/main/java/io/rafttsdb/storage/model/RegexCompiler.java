package io.rafttsdb.storage.model;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.rafttsdb.storage.regex.LiteralRegex;
import io.rafttsdb.storage.regex.RegexAlternatives;
import io.rafttsdb.storage.regex.RegexLimits;
import io.rafttsdb.storage.regex.RegexSyntax;
import io.rafttsdb.storage.regex.WildcardRegex;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Compiles the regular expressions of one request. Each is checked against {@link RegexLimits} and
 * charged before it is compiled, and stays charged. Equal ones are compiled once. Not thread-safe.
 */
public final class RegexCompiler {

  /** Limit on the memory of all expressions together, however much the request could get. */
  static final long BYTES_MAX = 128 << 20;

  private final RequestBudget request;
  private final Map<String, Matcher> matchers = new HashMap<>();
  private final Map<String, Pattern> patterns = new HashMap<>();
  private long bytes;

  public RegexCompiler(RequestBudget request) {
    this.request = request;
  }

  /**
   * A matcher of any type. Throws IllegalArgumentException with a message for the user if its
   * expression is invalid or too large.
   */
  public Matcher matcher(Matcher.Type type, String name, String value) {
    if (type != Matcher.Type.REGEX && type != Matcher.Type.NOT_REGEX) {
      return new Matcher(type, name, value);
    }
    return matchers.computeIfAbsent(value, _ -> compile(type, name, value)).with(type, name);
  }

  private Matcher compile(Matcher.Type type, String name, String expression) {
    charge(LiteralRegex.memoryBytes(expression));
    if (LiteralRegex.values(expression) != null) {
      return new Matcher(type, name, expression);
    }
    List<String> alternatives = RegexAlternatives.split(expression);
    charge(RegexLimits.matcherBytes(expression, alternatives));
    if (alternatives.size() == 1) {
      if (!WildcardRegex.isWildcard(expression)) {
        checkUnanchored(expression);
      }
      return new Matcher(type, name, expression);
    }
    long buildingBytes = RegexAlternatives.buildingBytes(expression, alternatives.size());
    request.charge(buildingBytes);
    try {
      return new Matcher(type, name, expression, request);
    } finally {
      request.release(buildingBytes);
    }
  }

  /** An expression must be valid on its own, not only once it is anchored. */
  private static void checkUnanchored(String expression) {
    try {
      var _ = RegexSyntax.compile(expression);
    } catch (PatternSyntaxException e) {
      String problem = String.valueOf(e.getMessage());
      throw new IllegalArgumentException(
          problem.contains("stack underflow")
              ? "error parsing regexp: unexpected ): `" + expression + "`"
              : problem,
          e);
    }
  }

  /**
   * A pattern for whole values whose groups are to be read. Throws PatternSyntaxException, or
   * IllegalArgumentException if it is too large.
   */
  public Pattern anchored(String expression) {
    return patterns.computeIfAbsent(
        expression,
        _ -> {
          charge(RegexLimits.capturingBytes(expression));
          return RegexSyntax.compileAnchored(expression);
        });
  }

  private void charge(long more) {
    request.checkDeadline();
    if (bytes + more > BYTES_MAX) {
      throw new TooManyRegexes();
    }
    request.charge(more);
    bytes += more;
  }

  /** The expressions are too large together, though each may be within its own limits. */
  public static final class TooManyRegexes extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    private TooManyRegexes() {
      super(
          "the regular expressions of this request exceed the limit of "
              + (BYTES_MAX >> 20)
              + " MiB of memory: use fewer or shorter ones, or smaller repeat counts");
    }
  }
}
