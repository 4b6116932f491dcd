package io.rafttsdb.node.cluster.moves;

import io.rafttsdb.node.cluster.health.PeerMonitor;
import io.rafttsdb.node.cluster.leaders.LeadershipTransfer;
import io.rafttsdb.node.cluster.members.VoterChange;
import io.rafttsdb.node.cluster.messages.MembersReport;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.placement.GroupGoal;
import io.rafttsdb.node.placement.GroupView;
import io.rafttsdb.node.placement.MembershipLag;
import io.rafttsdb.node.shard.ClusterStore;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.ReplicaFailure;
import io.rafttsdb.raft.ReplicaFailure.Unavailable;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.raft.schedule.LoopFailures;
import io.rafttsdb.raft.schedule.Rounds;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings the membership of every other shard in line with that of the first, the home shard. It
 * acts on the leader of each shard, step by step, on its own thread. It reads the home shard's
 * members after a read barrier, so that a lagging node can't bring back an older membership. After
 * a leader change at any point, the new leader continues. A step is tried once, and only against
 * the membership it was computed from.
 *
 * <p>The home shard promotes a node only after it has caught up in every shard, and a membership
 * change is answered once all shards have followed. A removed node keeps running until then, since
 * a shard may need its vote; it hands over the shards it leads.
 *
 * <p>Once a placement table is stored, the shards follow their rows instead: see {@link
 * RowReconciler}.
 */
public final class ShardMembershipReconciler implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(ShardMembershipReconciler.class);
  private static final Duration PERIOD = Duration.ofMillis(500);

  /** There is nothing to do, unless the cluster scales out. */
  private static final Duration ONE_SHARD_PERIOD = Duration.ofSeconds(10);

  private static final Duration BARRIER_LIMIT = Duration.ofSeconds(2);

  private static final Duration SILENCE_MAX = Duration.ofSeconds(2);
  private static final Duration HAND_OVER_LIMIT = Duration.ofSeconds(4);

  private final ShardTable table;
  private final PeerClient peers;
  private final RowReconciler rows;
  private final WaitLog waits = new WaitLog();
  private final Rounds thread = new Rounds("shard-members", this::round);

  public ShardMembershipReconciler(ClusterStore store, PeerClient peers, PeerMonitor monitor) {
    this.table = store.table();
    this.rows = new RowReconciler(store, peers, monitor);
    this.peers = peers;
  }

  public void start(LoopFailures failures) {
    thread.start(failures);
  }

  private Duration round() throws InterruptedException {
    ShardMap shards = table.current();
    List<ShardReplica> led =
        shards.localReplicas().stream()
            .filter(replica -> replica.shard() > 0)
            .filter(ShardReplica::isReadyLeader)
            .toList();
    if (!led.isEmpty()) {
      reconcile(shards, led);
    }
    return table.shardCount() == 1 && !table.current().hasStoredPlacement()
        ? ONE_SHARD_PERIOD
        : PERIOD;
  }

  private void reconcile(ShardMap shards, List<ShardReplica> led) throws InterruptedException {
    ShardReplica home = shards.home();
    boolean isRemoved = isRemoved(home);
    if (!isRemoved && shards.hasStoredPlacement()) {
      rows.round(shards, led);
      return;
    }
    for (ShardReplica shard : led) {
      if (isRemoved) {
        handOver(shard);
      } else if (!MembershipLag.isSame(shards.members(), shard.membership().present())) {
        advance(shards, shard);
      }
    }
  }

  /**
   * A node is not notified of its own removal from the home shard, so it asks the other members.
   */
  private boolean isRemoved(ShardReplica home) throws InterruptedException {
    if (!home.isDismissed() && home.membership().leaderSilenceMs() < SILENCE_MAX.toMillis()) {
      return false;
    }
    Membership own = home.membership().present();
    for (Member member : table.current().hasStoredPlacement() ? own.voters() : own.all()) {
      if (!member.id().equals(home.self().id())) {
        Optional<MembersReport> report = peers.members(home.clusterId(), member.httpAddress());
        if (report.isPresent()
            && report.get().leavesOut(home.self().id(), home.clusterId(), own.index())) {
          return true;
        }
      }
    }
    return false;
  }

  private void advance(ShardMap shards, ShardReplica shard) throws InterruptedException {
    ShardReplica home = shards.home();
    VoterChange change = new VoterChange(shard, peers);
    try {
      home.awaitMembers(BARRIER_LIMIT);
      if (table.current().hasStoredPlacement()) {
        return; // this node had not applied the table yet
      }
      Membership wanted = home.membership().present();
      if (wanted.settled() && wanted.index() <= home.status().commitIndex()) {
        GroupView view = change.look(shards, wanted.all());
        waits.note(
            shard.shard(),
            change.take(
                GroupGoal.following(wanted, view),
                view,
                node -> shards.members().contains(node.id())));
      }
    } catch (Unavailable e) {
      log.info(
          "updating the members of shard {} failed; retrying: {}", shard.shard(), e.getMessage());
    } catch (ReplicaFailure e) {
      log.info(
          "lost the leadership of shard {} while updating its members; the new leader"
              + " continues ({})",
          shard.shard(),
          e.getMessage());
    }
  }

  private void handOver(ShardReplica shard) throws InterruptedException {
    LeadershipTransfer transfer = new LeadershipTransfer(shard, peers);
    transfer.tryHandOver(transfer.others(null), HAND_OVER_LIMIT);
  }

  @Override
  public void close() {
    thread.close();
  }
}
