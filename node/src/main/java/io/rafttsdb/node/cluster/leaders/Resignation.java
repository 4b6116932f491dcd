package io.rafttsdb.node.cluster.leaders;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.ShardReplica;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Hands over all shards that a stopping node leads, at once, so that none needs an election. */
public record Resignation(ShardTable table, PeerClient peers) {

  public static final Duration LIMIT = Duration.ofSeconds(5);

  private static final Logger log = LoggerFactory.getLogger(Resignation.class);

  /** Returns within {@link #LIMIT}. */
  public void run() {
    Deadline deadline = Deadline.after(LIMIT);
    List<Thread> transfers =
        table.localReplicas().stream()
            .filter(ShardReplica::isLeader)
            .map(replica -> Thread.ofVirtual().name("resign").start(() -> resign(replica)))
            .toList();
    try {
      for (Thread transfer : transfers) {
        boolean _ = transfer.join(deadline.left());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      transfers.forEach(Thread::interrupt);
    }
  }

  private void resign(ShardReplica replica) {
    try {
      new LeadershipTransfer(replica, peers).resign();
    } catch (InterruptedException e) {
      log.warn(
          "no other voter took over shard {} within {} s; its writes fail until one is elected",
          replica.shard(),
          LIMIT.toSeconds());
      Thread.currentThread().interrupt();
    }
  }
}
