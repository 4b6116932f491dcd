package io.rafttsdb.jepsen.checker;

import io.rafttsdb.jepsen.history.Action.Measured;
import io.rafttsdb.jepsen.history.History;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** No node exceeds its resource limits. */
public final class WithinLimits implements Checker {

  private static final String PROMISE =
      "nodes leak no memory, no files and no lines into their logs";

  @Override
  public Verdict check(History history) {
    List<Violation> violations = new ArrayList<>();
    long[] checked = {0};
    history.each(
        Measured.class,
        (operation, measured) -> {
          checked[0]++;
          if (measured.value() > measured.max()) {
            violations.add(
                new Violation(
                    operation.endNs(),
                    String.format(
                        Locale.ROOT,
                        "%s has %d %s, expected %d at most",
                        operation.node(),
                        measured.value(),
                        measured.subject(),
                        measured.max())));
          }
        });
    return new Verdict(PROMISE, checked[0], 0, violations);
  }
}
