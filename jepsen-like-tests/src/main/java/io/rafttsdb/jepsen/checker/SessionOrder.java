package io.rafttsdb.jepsen.checker;

import io.rafttsdb.jepsen.history.Action.ReadCounter;
import io.rafttsdb.jepsen.history.Action.WriteCounter;
import io.rafttsdb.jepsen.history.History;
import io.rafttsdb.jepsen.history.Operation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Read-your-writes and monotonic reads: a client that sends its token with each read, to any node,
 * sees its own writes and never a value older than one it has seen.
 */
public final class SessionOrder implements Checker {

  private static final String PROMISE =
      "a client with a token sees its own writes, and never goes back in time";

  private record Session(String client, int key) {}

  private record Known(long value, Operation since) {}

  @Override
  public Verdict check(History history) {
    Map<Session, Known> known = new HashMap<>();
    Map<Integer, Long> newestSent = new HashMap<>();
    List<Violation> violations = new ArrayList<>();
    long reads = 0;
    history.each(
        WriteCounter.class,
        (operation, write) -> newestSent.merge(write.key(), write.value(), Math::max));
    for (Operation operation : history.operations()) {
      if (!operation.isOk()) {
        continue;
      }
      if (operation.action() instanceof WriteCounter(int key, long value)) {
        known.put(new Session(operation.client(), key), new Known(value, operation));
      } else if (operation.action() instanceof ReadCounter(int key, long value)) {
        reads++;
        Known last = known.get(new Session(operation.client(), key));
        if (last != null && value < last.value()) {
          String text =
              String.format(
                  Locale.ROOT,
                  "%s read %d of counter %d on %s, after %s on %s",
                  operation.client(),
                  value,
                  key,
                  operation.node(),
                  last.since().action(),
                  last.since().node());
          violations.add(new Violation(operation.endNs(), text));
        } else if (value > newestSent.getOrDefault(key, 0L)) {
          violations.add(
              new Violation(
                  operation.endNs(), "counter " + key + " has " + value + ", which nobody wrote"));
        } else {
          known.put(new Session(operation.client(), key), new Known(value, operation));
        }
      }
    }
    return new Verdict(PROMISE, reads, 0, violations);
  }
}
