package io.rafttsdb.node.cluster.moves;

import io.rafttsdb.node.placement.GroupStep;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs why a shard's members do not change, once for each reason. Not thread-safe. */
final class WaitLog {
  private static final Logger log = LoggerFactory.getLogger(WaitLog.class);

  private final Map<Integer, GroupStep> last = new HashMap<>();

  void note(int shard, GroupStep step) {
    if (!step.equals(last.put(shard, step)) && step instanceof GroupStep.Wait wait) {
      log.info("shard {} is waiting to change its voters: {}", shard, wait.reason());
    }
  }
}
