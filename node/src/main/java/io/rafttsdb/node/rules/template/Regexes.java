package io.rafttsdb.node.rules.template;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.rafttsdb.node.admission.ScopedBudget;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.regex.RegexLimits;
import io.rafttsdb.storage.regex.RegexSyntax;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * Compiles the regular expressions of one expansion. Compiling costs far more than a step, so the
 * most recently used ones are kept for loops, and each use checks the deadline. Not thread-safe.
 */
final class Regexes implements AutoCloseable {

  /** A larger expression is kept alone. */
  private static final long KEPT_BYTES_MAX = 4 << 20;

  private record Compiled(Pattern pattern, long bytes) {}

  private final ScopedBudget budget;
  private final SequencedMap<String, Compiled> kept = new LinkedHashMap<>();

  Regexes(RequestBudget budget) {
    this.budget = new ScopedBudget(budget);
  }

  /** Throws IllegalArgumentException if the expression is invalid or too large. */
  Pattern of(String regex) {
    budget.checkDeadline();
    Compiled found = kept.get(regex);
    Compiled used = found == null ? compile(regex) : found;
    kept.putLast(regex, used);
    return used.pattern();
  }

  private Compiled compile(String regex) {
    long bytes = RegexLimits.capturingBytes(regex);
    while (!kept.isEmpty() && budget.chargedBytes() + bytes > KEPT_BYTES_MAX) {
      budget.release(kept.pollFirstEntry().getValue().bytes());
    }
    budget.charge(bytes);
    try {
      return new Compiled(RegexSyntax.compile(regex), bytes);
    } catch (PatternSyntaxException e) {
      throw new IllegalArgumentException("regex " + regex + ": " + e.getDescription(), e);
    }
  }

  @Override
  public void close() {
    budget.close();
  }
}
