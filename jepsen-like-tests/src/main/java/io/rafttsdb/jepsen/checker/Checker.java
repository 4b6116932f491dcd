package io.rafttsdb.jepsen.checker;

import io.rafttsdb.jepsen.history.History;
import io.rafttsdb.jepsen.history.History.Operation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/** Checks a history for one guarantee. Deterministic. */
@FunctionalInterface
public interface Checker {
  Verdict check(History history);

  /**
   * What a checker found.
   *
   * @param promise the guarantee, as a sentence that is true if there are no violations
   * @param checked how many reads, writes or states it looked at; 0 proves nothing
   * @param undecided how many it gave up on
   * @param violations sorted by time
   */
  record Verdict(String promise, long checked, long undecided, List<Violation> violations) {

    public Verdict {
      violations = violations.stream().sorted(Comparator.comparingLong(Violation::atNs)).toList();
    }

    /** Whether at least one item was checked, all were decided, and there were no violations. */
    public boolean isKept() {
      return violations.isEmpty() && checked > 0 && undecided == 0;
    }

    /**
     * One violation of a guarantee.
     *
     * @param atNs when it was observed, on the recorder's clock
     */
    public record Violation(long atNs, String text) {}
  }

  /** Collects what becomes a verdict. */
  final class Findings {

    private final List<Verdict.Violation> violations = new ArrayList<>();
    private long checked;

    void count(long items) {
      checked += items;
    }

    void add(long atNs, String text) {
      violations.add(new Verdict.Violation(atNs, text));
    }

    /** Adds a violation that was observed when the operation ended. */
    @SuppressWarnings("AnnotateFormatMethod") // the annotation is not on the class path
    void add(Operation operation, String format, Object... arguments) {
      add(operation.endNs(), String.format(Locale.ROOT, format, arguments));
    }

    /** The same, after the name of the node that was asked. */
    void addOnNode(Operation operation, String text) {
      add(operation.endNs(), operation.node() + ": " + text);
    }

    Verdict verdict(String promise) {
      return new Verdict(promise, checked, 0, violations);
    }
  }
}
