package io.rafttsdb.node.cluster;

import io.rafttsdb.node.cluster.ShardMembershipReconciler.CatchUpTimeout;
import io.rafttsdb.node.placement.GroupStep;
import io.rafttsdb.node.placement.GroupView;
import io.rafttsdb.node.shard.ClusterStore;
import io.rafttsdb.node.shard.NodeReport;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.node.shard.ShardSplit;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.RaftGroupAdmin;
import io.rafttsdb.raft.ReplicaFailure;
import io.rafttsdb.raft.ShardReplica;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the groups that this node leads match their rows of the stored placement table, one {@link
 * GroupStep} per shard and round. At rest it sends no request. Not thread-safe.
 */
final class RowReconciler {
  private static final Logger log = LoggerFactory.getLogger(RowReconciler.class);
  private static final Duration BARRIER_LIMIT = Duration.ofSeconds(2);
  private static final Duration CHANGE_LIMIT = Duration.ofSeconds(20);
  private static final Duration HAND_OVER_LIMIT = Duration.ofSeconds(4);

  /** Under steady writes, a healthy follower is always this little behind the commit index. */
  private static final Duration APPLY_PAUSE = Duration.ofMillis(250);

  /** After a slow step, the other shards wait for new reports. */
  private static final Duration REPORTS_MAX_AGE = Duration.ofSeconds(2);

  private final ClusterStore store;
  private final PeerClient peers;
  private final PeerMonitor monitor;
  private final Map<Integer, Seen> seen = new HashMap<>();
  private final Map<Integer, GroupStep> lastSteps = new HashMap<>();

  /** Rotates the order of the shards, so that one whose steps time out does not starve the rest. */
  private int rounds;

  /** The first table in which this leader saw a row as it is now. */
  private record Seen(ShardRow row, long term, long revision) {}

  /** A group as it was before the table and the reports were read. */
  private record Led(ShardReplica replica, Membership group, long term, long commitIndex) {
    static Led of(ShardReplica replica) {
      return new Led(
          replica,
          replica.membership().present(),
          replica.status().term(),
          replica.status().commitIndex());
    }

    boolean isCommittedAndUnchanged() {
      return group.settled()
          && group.index() <= commitIndex
          && replica.isReadyLeader()
          && replica.status().term() == term
          && replica.membership().present().equals(group);
    }
  }

  RowReconciler(ClusterStore store, PeerClient peers, PeerMonitor monitor) {
    this.store = store;
    this.peers = peers;
    this.monitor = monitor;
  }

  void round(ShardMap applied, List<ShardReplica> led) throws InterruptedException {
    List<Led> due = new ArrayList<>();
    led.stream()
        .filter(replica -> isDue(applied.placement(), replica))
        .map(Led::of)
        .forEach(due::add);
    if (due.isEmpty()) {
      return;
    }
    Collections.rotate(due, rounds++);
    Pause.of(APPLY_PAUSE);
    try {
      ShardMap shards = store.table().confirmed(BARRIER_LIMIT);
      Map<String, NodeReport> reports =
          monitor.reports(
              shards,
              id ->
                  due.stream()
                      .anyMatch(each -> shards.placement().isHolder(id, each.replica.shard())));
      long deadline = System.nanoTime() + REPORTS_MAX_AGE.toNanos();
      for (Led each : due) {
        if (System.nanoTime() - deadline < 0 && each.isCommittedAndUnchanged()) {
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
            !matches(row, group)
                || group.voters().stream().anyMatch(voter -> monitor.lacks(voter, row.shard())))
        .isPresent();
  }

  static boolean matches(ShardRow row, Membership group) {
    return group.settled()
        && group.listeners().isEmpty()
        && ids(group.voters()).equals(row.wanted())
        && row.holders().equals(row.wanted());
  }

  private void advance(ShardMap shards, Led led, Map<String, NodeReport> reports)
      throws StoreUnavailable, InterruptedException {
    int shard = led.replica.shard();
    ShardRow row = movableRow(shards.placement(), shard).orElse(null);
    if (row == null) {
      return;
    }
    Seen first = seen.get(shard);
    if (first == null || first.term != led.term || !first.row.equals(row)) {
      first = new Seen(row, led.term, shards.placement().revision());
      seen.put(shard, first);
    }
    GroupStep step =
        new GroupView(
                row,
                first.revision,
                shards.self().id(),
                ids(led.group.voters()),
                ids(led.group.listeners()),
                led.commitIndex,
                reports)
            .next();
    boolean isNew = !step.equals(lastSteps.put(shard, step));
    try {
      switch (step) {
        case GroupStep.Rest() -> {}
        case GroupStep.Wait(String reason) -> {
          if (isNew) {
            log.info("shard {} is waiting to change its voters: {}", shard, reason);
          }
        }
        case GroupStep.Change change -> change(shards, led, change);
        case GroupStep.HandOver(List<String> successors) ->
            new LeadershipTransfer(led.replica, peers)
                .tryHandOver(members(successors, shards, led), HAND_OVER_LIMIT);
        case GroupStep.Shrink(List<String> holders) -> shrink(led, row, holders);
      }
    } catch (ReplicaFailure e) {
      log.info("updating the members of shard {} failed; retrying: {}", shard, e.getMessage());
    }
  }

  private void change(ShardMap shards, Led led, GroupStep.Change step)
      throws ReplicaFailure, InterruptedException {
    List<Member> voters = members(step.voters(), shards, led);
    List<Member> listeners = members(step.listeners(), shards, led);
    List<Member> newcomers =
        listeners.stream().filter(each -> !led.group.contains(each.id())).toList();
    int shard = led.replica.shard();
    long deadline = System.nanoTime() + CHANGE_LIMIT.toNanos();
    RaftGroupAdmin.WaitPolicy policy =
        newcomers.isEmpty()
            ? () -> System.nanoTime() - deadline < 0
            : new CatchUpTimeout(
                newcomers,
                shards::members,
                each -> isArriving(each, led.replica),
                System::nanoTime);
    led.replica.membership().change(led.group, voters, listeners, policy);
    log.info("shard {}: voters {}, listeners {}", shard, ids(voters), ids(listeners));
  }

  private boolean isArriving(Member member, ShardReplica replica) {
    ShardMap shards = store.table().current();
    try {
      return shards.hasStoredPlacement()
          && shards
              .placement()
              .row(replica.shard())
              .filter(row -> row.wanted().contains(member.id()))
              .isPresent()
          && peers
              .state(replica.clusterId(), member, replica.shard())
              .filter(NodeState::runs)
              .isPresent();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /**
   * This makes nodes delete data. The barrier proves that no later leader had changed the group
   * when the row was read, and the conditional update that none has acted on another row since.
   */
  private void shrink(Led led, ShardRow row, List<String> holders)
      throws ReplicaFailure, StoreUnavailable, InterruptedException {
    Placement table = store.table().confirmed(BARRIER_LIMIT).placement();
    led.replica.awaitMembers(BARRIER_LIMIT);
    if (movableRow(table, row.shard()).equals(Optional.of(row))
        && led.isCommittedAndUnchanged()
        && store.update(table.withRow(row.withNodes(row.wanted(), holders)))) {
      log.info("shard {} is now held only by {}", row.shard(), holders);
    }
  }

  /** The group may still have nodes that have left the cluster. */
  private static List<Member> members(List<String> ids, ShardMap shards, Led led) {
    Stream<Member> outside =
        shards.members().all().stream().filter(each -> !led.group.contains(each.id()));
    return Stream.concat(led.group.all().stream(), outside)
        .filter(each -> ids.contains(each.id()))
        .toList();
  }

  private static List<String> ids(List<Member> members) {
    return members.stream().map(Member::id).sorted().toList();
  }
}
