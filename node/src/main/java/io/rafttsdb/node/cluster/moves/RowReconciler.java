package io.rafttsdb.node.cluster.moves;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.cluster.health.PeerMonitor;
import io.rafttsdb.node.cluster.leaders.LeadershipTransfer;
import io.rafttsdb.node.cluster.members.VoterChange;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.placement.GroupGoal;
import io.rafttsdb.node.placement.GroupStep;
import io.rafttsdb.node.placement.GroupView;
import io.rafttsdb.node.placement.MembershipLag;
import io.rafttsdb.node.shard.ClusterStore;
import io.rafttsdb.node.shard.NodeReport;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.node.shard.ShardSplit;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.ReplicaFailure;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.raft.schedule.LoopFailures;
import io.rafttsdb.raft.schedule.Rounds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the groups that this node leads match their rows of the placement table, one {@link
 * GroupStep} per shard and round, on its own thread. No other class changes the members of a shard
 * other than shard 0. It keeps no progress, so after an election the new leader simply continues.
 * At rest it sends no request.
 */
public final class RowReconciler implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(RowReconciler.class);
  private static final Duration PERIOD = Duration.ofMillis(500);
  private static final Duration BARRIER_LIMIT = Duration.ofSeconds(2);
  private static final Duration SILENCE_MAX = Duration.ofSeconds(2);
  private static final Duration HAND_OVER_LIMIT = Duration.ofSeconds(4);

  /** After a slow step, the other shards wait for new reports. */
  private static final Duration REPORTS_MAX_AGE = Duration.ofSeconds(2);

  private final ClusterStore store;
  private final PeerClient peers;
  private final PeerMonitor monitor;
  private final Rounds thread = new Rounds("shard-members", this::round);

  // owned by the thread
  private final Map<Integer, Seen> seen = new HashMap<>();
  private final WaitLog waits = new WaitLog();

  /** Rotates the order of the shards, so that one whose steps time out does not starve the rest. */
  private int rounds;

  /** The first table in which this leader saw a row as it is now. */
  private record Seen(ShardRow row, long term, long revision) {}

  public RowReconciler(ClusterStore store, PeerClient peers, PeerMonitor monitor) {
    this.store = store;
    this.peers = peers;
    this.monitor = monitor;
  }

  public void start(LoopFailures failures) {
    thread.start(failures);
  }

  private Duration round() throws InterruptedException {
    ShardMap shards = store.table().current();
    List<ShardReplica> led =
        shards.localReplicas().stream()
            .filter(replica -> replica.shard() != Placement.HOME_SHARD && replica.isReadyLeader())
            .toList();
    if (led.isEmpty()) {
      return PERIOD;
    }
    if (isRemoved(shards.home())) {
      for (ShardReplica shard : led) {
        LeadershipTransfer transfer = new LeadershipTransfer(shard, peers);
        transfer.tryHandOver(transfer.others(null), HAND_OVER_LIMIT);
      }
    } else {
      reconcile(shards, led);
    }
    return PERIOD;
  }

  /**
   * A node that has left shard 0 can't read the table, so it must hand over the shards that it
   * leads. It is not told of its removal, and asks the voters.
   */
  private boolean isRemoved(ShardReplica home) throws InterruptedException {
    if (!home.isDismissed() && home.membership().leaderSilenceMs() < SILENCE_MAX.toMillis()) {
      return false;
    }
    Membership own = home.membership().present();
    for (Member member : own.voters()) {
      if (!member.id().equals(home.self().id())
          && peers
              .members(home.clusterId(), member.httpAddress())
              .filter(report -> report.leavesOut(home.self().id(), home.clusterId(), own.index()))
              .isPresent()) {
        return true;
      }
    }
    return false;
  }

  private void reconcile(ShardMap applied, List<ShardReplica> led) throws InterruptedException {
    List<VoterChange> due = new ArrayList<>();
    led.stream()
        .filter(replica -> isDue(applied.placement(), replica))
        .map(replica -> new VoterChange(replica, peers))
        .forEach(due::add);
    if (due.isEmpty()) {
      return;
    }
    Collections.rotate(due, rounds++);

    try {
      ShardMap shards = store.table().confirmed(BARRIER_LIMIT);
      Map<String, NodeReport> reports =
          monitor
              .survey(
                  shards,
                  id ->
                      due.stream()
                          .anyMatch(
                              each -> shards.placement().isHolder(id, each.replica().shard())))
              .reports();
      Deadline deadline = Deadline.after(REPORTS_MAX_AGE);
      for (VoterChange each : due) {
        if (!deadline.isOver() && each.isCommittedAndUnchanged()) {
          advance(shards, each, reports);
        }
      }
    } catch (StoreUnavailable e) {
      log.info("moving replicas needs the placement table; retrying: {}", e.getMessage());
    }
  }

  private static Optional<ShardRow> movableRow(Placement table, int shard) {
    ShardSplit split = table.split();
    return split != null && split.involves(shard) ? Optional.empty() : table.row(shard);
  }

  private boolean isDue(Placement table, ShardReplica replica) {
    Membership group = replica.membership().present();
    return movableRow(table, replica.shard())
        .filter(row ->
            !MembershipLag.matches(row, group)
                || group.voters().stream().anyMatch(voter -> monitor.lacks(voter, row.shard())))
        .isPresent();
  }

  private void advance(ShardMap shards, VoterChange led, Map<String, NodeReport> reports)
      throws StoreUnavailable, InterruptedException {
    int shard = led.replica().shard();
    Membership members = shards.members();
    ShardRow row = movableRow(shards.placement(), shard).orElse(null);
    // The blocks of a node that has left shard 0 are given up, so its removal must be final.
    if (row == null || !shards.areCommitted(members) || !members.equals(shards.members())) {
      return;
    }
    Seen first = seen.get(shard);
    if (first == null || first.term != led.term() || !first.row.equals(row)) {
      first = new Seen(row, led.term(), shards.placement().revision());
      seen.put(shard, first);
    }
    GroupView view = led.look(shards, List.of()).with(reports, first.revision);
    GroupGoal goal = GroupGoal.of(row, members, view);
    List<String> holders = goal.neededHolders(row, view);
    try {
      if (holders.equals(row.holders())) {
        waits.note(shard, led.take(goal, view, node -> isWanted(node, shard)));
      } else {
        shrink(led, row, holders);
      }
    } catch (ReplicaFailure e) {
      log.info("updating the members of shard {} failed; retrying: {}", shard, e.getMessage());
    }
  }

  private boolean isWanted(Member member, int shard) {
    ShardMap shards = store.table().current();
    return shards.isEmpty() // while shard 0 restarts
        || shards
            .placement()
            .row(shard)
            .filter(row -> row.wanted().contains(member.id()))
            .isPresent();
  }

  /**
   * Takes nodes out of a row's holders, which makes them delete their replicas. Invariant: no
   * member of the group is taken out. The read barrier shows that no later leader had changed the
   * group when the row was read. The update fails if the table has changed since, so no leader has
   * acted on a newer row.
   */
  private void shrink(VoterChange led, ShardRow row, List<String> holders)
      throws ReplicaFailure, StoreUnavailable, InterruptedException {
    Placement table = store.table().confirmed(BARRIER_LIMIT).placement();
    led.replica().awaitMembers(BARRIER_LIMIT);
    if (movableRow(table, row.shard()).equals(Optional.of(row))
        && led.isCommittedAndUnchanged()
        && store.update(table.withRow(row.withNodes(row.wanted(), holders)))) {
      log.info("shard {} is now held only by {}", row.shard(), holders);
    }
  }

  @Override
  public void close() {
    thread.close();
  }
}
