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
 * Compiles the regular expressions of one expansion. Compiling costs far more than a step, so the
 * first ones are kept for loops, and the total is limited. Not thread-safe.
 */
final class Regexes implements AutoCloseable {

  /** Room for some 250 ordinary expressions. */
  private static final long KEPT_BYTES_MAX = 1 << 20;

  /** The time to compile an expression is in proportion to its compiled size. */
  private static final int COMPILED_MEBIBYTES_MAX = 32;

  private final RequestBudget budget;
  private final Map<String, Pattern> kept = new HashMap<>();
  private long keptBytes;
  private long compiledBytes;

  Regexes(RequestBudget budget) {
    this.budget = budget;
  }

  interface Use {
    Object apply(Pattern pattern);
  }

  /** Throws IllegalArgumentException if the expression is invalid or exceeds a limit. */
  Object with(String regex, Use use) {
    budget.checkDeadline();
    Pattern known = kept.get(regex);
    if (known != null) {
      return use.apply(known);
    }
    if (compiledBytes > (long) COMPILED_MEBIBYTES_MAX << 20) {
      throw new IllegalArgumentException(
          ("expected at most " + COMPILED_MEBIBYTES_MAX + " MiB of compiled regular expressions,")
              + " got more: use fewer different ones, or smaller ones");
    }
    long bytes = RegexLimits.capturingBytes(regex);
    compiledBytes += bytes;
    try (ScopedBudget compiled = new ScopedBudget(budget)) {
      compiled.charge(bytes);
      Pattern pattern = RegexSyntax.compile(regex);
      if (keptBytes + bytes <= KEPT_BYTES_MAX) {
        compiled.keep();
        keptBytes += bytes;
        kept.put(regex, pattern);
      }
      return use.apply(pattern);
    } catch (PatternSyntaxException e) {
      throw new IllegalArgumentException("regex " + regex + ": " + e.getDescription(), e);
    }
  }

  @Override
  public void close() {
    budget.release(keptBytes);
    keptBytes = 0;
  }
}
