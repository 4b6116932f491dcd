package io.rafttsdb.node.template;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.rafttsdb.node.monitor.ScopedBudget;
import io.rafttsdb.storage.model.RegexLimits;
import io.rafttsdb.storage.model.RegexSyntax;
import io.rafttsdb.storage.model.RequestBudget;
import java.util.HashMap;
import java.util.Map;

/**
 * Compiles the regular expressions of one expansion. Compiling costs far more than a step, so each
 * is kept for loops, and their total is limited. Not thread-safe.
 */
final class Regexes implements AutoCloseable {

  /** The time to compile an expression is in proportion to its compiled size. */
  private static final int COMPILED_MEBIBYTES_MAX = 32;

  private final ScopedBudget budget;
  private final Map<String, Pattern> compiled = new HashMap<>();

  Regexes(RequestBudget budget) {
    this.budget = new ScopedBudget(budget);
  }

  /** Throws IllegalArgumentException if the expression is invalid or exceeds a limit. */
  Pattern of(String regex) {
    budget.checkDeadline();
    return compiled.computeIfAbsent(regex, this::compile);
  }

  private Pattern compile(String regex) {
    if (budget.chargedBytes() > (long) COMPILED_MEBIBYTES_MAX << 20) {
      throw new IllegalArgumentException(
          ("expected at most " + COMPILED_MEBIBYTES_MAX + " MiB of compiled regular expressions,")
              + " got more: use fewer different ones, or smaller ones");
    }
    budget.charge(RegexLimits.capturingBytes(regex));
    try {
      return RegexSyntax.compile(regex);
    } catch (PatternSyntaxException e) {
      throw new IllegalArgumentException("regex " + regex + ": " + e.getDescription(), e);
    }
  }

  @Override
  public void close() {
    budget.close();
  }
}
