package io.rafttsdb.node.cluster.health;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs leader changes. Not thread-safe. */
final class LeaderLog {

  private static final Logger log = LoggerFactory.getLogger(LeaderLog.class);

  private final Map<Integer, String> logged = new HashMap<>();

  void update(int shard, @Nullable String leader, long term) {
    String line =
        leader == null
            ? "shard " + shard + " has no known leader"
            : leader + " leads shard " + shard + ", in term " + term;
    if (!line.equals(logged.put(shard, line))) {
      log.info("{}", line);
    }
  }
}
