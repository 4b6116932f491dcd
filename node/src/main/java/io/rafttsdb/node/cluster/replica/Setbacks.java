package io.rafttsdb.node.cluster.replica;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.storage.api.FailureText;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Why the last step for a shard failed, and when to try again. For the keeper's thread. */
final class Setbacks {
  private static final Logger log = LoggerFactory.getLogger(Setbacks.class);

  private final Map<Integer, Setback> byShard = new HashMap<>();

  private record Setback(String problem, Deadline pause) {}

  void note(int shard, String problem, Duration pause) {
    if (!problem.equals(problem(shard))) {
      log.warn("shard {}: {}", shard, problem);
    }
    byShard.put(shard, new Setback(problem, Deadline.after(pause)));
  }

  void failed(int shard, String what, Throwable cause, Duration pause) {
    log.debug("shard {}: {} failed", shard, what, cause);
    note(shard, what + " failed; retrying: " + FailureText.of(cause), pause);
  }

  void clear(int shard) {
    byShard.remove(shard);
  }

  boolean isDue(int shard) {
    Setback last = byShard.get(shard);
    return last == null || last.pause.isOver();
  }

  /** Empty if there is none. */
  String problem(int shard) {
    Setback last = byShard.get(shard);
    return last == null ? "" : last.problem;
  }
}
