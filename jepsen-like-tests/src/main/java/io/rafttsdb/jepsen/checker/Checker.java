package io.rafttsdb.jepsen.checker;

import io.rafttsdb.jepsen.history.History;
import java.util.Comparator;
import java.util.List;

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

    /** Whether at least one item was checked and there were no violations. */
    public boolean isKept() {
      return violations.isEmpty() && checked > 0;
    }

    /**
     * One violation of a guarantee.
     *
     * @param atNs when it was observed, on the recorder's clock
     */
    public record Violation(long atNs, String text) {}
  }
}
