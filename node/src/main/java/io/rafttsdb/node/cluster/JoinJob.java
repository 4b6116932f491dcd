package io.rafttsdb.node.cluster;

import io.rafttsdb.node.cluster.BootstrapPeers.Invitation;
import io.rafttsdb.node.cluster.BootstrapPeers.PrepareAnswer;
import io.rafttsdb.node.cluster.Identity.ClusterMember;
import io.rafttsdb.node.cluster.MembershipChanges.ChangeResult;
import io.rafttsdb.node.cluster.MembershipChanges.RoleChange;
import io.rafttsdb.node.config.Address;
import io.rafttsdb.node.config.MemberAddress;
import io.rafttsdb.node.http.PeerTransport.WrongNode;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.ReplicaFailure.NotLeader;
import io.rafttsdb.raft.ReplicaFailure.Unavailable;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.api.Refusal;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Makes a node a voter, step by step:
 *
 * <pre>
 *   invited    it has persisted the cluster id and an incarnation, and runs Raft as a listener
 *              that knows only itself: it never stands for election and never votes
 *   listener   it receives the log, or a snapshot and the log; it counts toward no majority
 *   caught up  it has applied what was committed when the step began
 *   voter      promoted in the same step that removes the incarnation it replaces
 * </pre>
 *
 * <p>Catching up is judged by the applied index that the node reports, not by Ratis's match index:
 * a voter that has the log but has not applied it would be a bad leader. The last step is a single
 * entry, because removing the lost voter first would leave two of three, and adding the new one
 * first would make four with one known to be down.
 *
 * <p>Each step checks the current state first, so a job interrupted by a leader change resumes when
 * the same request is sent to the new leader. The majority never shrinks on the way: a lost voter
 * stays a voter until its replacement is one.
 *
 * <p>With a stored placement table the job covers only shard 0, where the node may remain a
 * listener; {@link ReplicaMoves} waits for the other shards.
 */
final class JoinJob {

  /** The node to make a voter, with the addresses at which the others reach it. */
  record JoinGoal(Kind kind, MemberAddress node) {

    enum Kind {
      /** The node is an additional member. */
      ADD,
      /**
       * The node replaces a lost member, whose incarnation is removed when the new one becomes a
       * voter.
       */
      REPLACE
    }

    String text() {
      return (kind == Kind.ADD ? "adding " : "replacing ") + node.name();
    }
  }

  private static final Duration PAUSE = Duration.ofMillis(100);
  private static final Duration START_LIMIT = Duration.ofMinutes(1);
  private static final Duration STALL_LIMIT = Duration.ofMinutes(1);
  private static final Duration SILENCE_LIMIT = Duration.ofSeconds(30);

  private final JoinGoal goal;
  private final Identity.Joined cluster;
  private final ShardMap shards;
  private final ShardTable table;
  private final ShardReplica replica;
  private final PeerClient peers;
  private volatile String step = "contacting the node";
  private volatile @Nullable Member newcomer;

  /** When the present wait began or last saw progress. Owned by the job's thread. */
  private long progressNanos;

  JoinJob(
      JoinGoal goal, Identity.Joined cluster, ShardMap shards, ShardTable table, PeerClient peers) {
    this.table = table;
    this.goal = goal;
    this.cluster = cluster;
    this.shards = shards;
    this.replica = shards.home();
    this.peers = peers;
  }

  JoinGoal goal() {
    return goal;
  }

  /** The progress, such as {@code adding node4: the node catches up, 1000 entries are left}. */
  String text() {
    return goal.text() + ": " + step;
  }

  /** The new member; null until it has accepted the invitation. */
  @Nullable Member newcomer() {
    return newcomer;
  }

  private static final class Ended extends Exception {
    private static final long serialVersionUID = 1L;
    private final transient ChangeResult result;

    Ended(ChangeResult result) {
      super(result.toString());
      this.result = result;
    }
  }

  ChangeResult run() throws InterruptedException {
    MemberAddress node = goal.node();
    try {
      Optional<Refusal> refusal =
          MembershipRules.addressRefusal(replica.membership().present(), node);
      if (refusal.isPresent()) {
        return new ChangeResult.Refused(refusal.get().reason());
      }
      if (goal.kind() == JoinGoal.Kind.REPLACE
          && replica.membership().present().named(node.name()).isEmpty()) {
        return new ChangeResult.NoMember("the cluster has no member " + node.name());
      }
      Member accepted = newMember();
      newcomer = accepted;
      return join(accepted);
    } catch (WrongNode e) {
      return new ChangeResult.Refused(
          "another node or program has the address of " + node.name() + ": " + e.getMessage());
    } catch (IOException e) {
      return new ChangeResult.NotNow(
          node.name() + " at " + node.http() + " does not answer: " + e.getMessage());
    } catch (Ended e) {
      return e.result;
    } catch (NotLeader e) {
      return new ChangeResult.LeaderElsewhere();
    } catch (Unavailable e) {
      return replica.isLeader()
          ? new ChangeResult.NotNow(goal.text() + ": " + e.getMessage())
          : new ChangeResult.LeaderElsewhere();
    }
  }

  private Member newMember() throws IOException, Ended, InterruptedException {
    List<ClusterMember> members = new ArrayList<>();
    for (Member member : replica.membership().present().all()) {
      members.add(
          new ClusterMember(
              new MemberAddress(
                  member.name(),
                  Address.parse(member.httpAddress()),
                  Address.parse(member.raftAddress())),
              member.incarnation()));
    }
    PrepareAnswer answer =
        peers.invite(
            new Invitation(cluster.clusterId(), cluster.shape(), goal.node(), members),
            failure -> {
              step = "the node has not answered yet: " + failure;
              Pause.of(PAUSE);
              return replica.isLeader();
            });
    MemberAddress node = goal.node();
    return switch (answer) {
      case PrepareAnswer.Ready(String incarnation, _) ->
          new Member(node.name(), incarnation, "" + node.raft(), "" + node.http());
      case PrepareAnswer.Refused(String reason) ->
          throw new Ended(
              new ChangeResult.Refused(
                  node.name() + " at " + node.http() + " refused to join: " + reason));
    };
  }

  private ChangeResult join(Member node)
      throws NotLeader, Unavailable, Ended, InterruptedException {
    Membership now = replica.membership().present();
    if (goal.kind() == JoinGoal.Kind.ADD) {
      Optional<Refusal> refusal =
          MembershipRules.addRefusal(
              now, goal.node(), node.incarnation(), shards.placement().isOnAllNodes());
      if (refusal.isPresent()) {
        return new ChangeResult.Refused(refusal.get().reason());
      }
    }
    if (now.isVoter(node)
        && (isPlaced() ? now.settled() : ShardMembershipReconciler.areSettled(shards))) {
      return new ChangeResult.Done(node.name() + " is a voter");
    }
    requirePredecessorStopped(node);
    step = "the node is starting";
    awaitRunning(node);
    if (!peers.isListening(goal.node().raft())) {
      return new ChangeResult.Refused(
          node.name()
              + " is running, but can't be reached for Raft at "
              + node.raftAddress()
              + "; retry with the correct Raft address (raft)");
    }
    awaitNoSplit();
    step = "the node receives the log";
    give(node, RoleChange.Role.LISTENER);
    for (ShardReplica shard : shards.localReplicas()) {
      awaitListed(node, shard);
      awaitCaughtUp(node, shard);
    }
    awaitNoSplit();
    if (!present().placement().isOnAllNodes()
        && !MembershipRules.getsVote(
            replica.membership().present(), node, !present().placement().zones().isEmpty())) {
      return new ChangeResult.Done(node.name() + " is a member now");
    }
    requirePredecessorStopped(node); // it may have come back meanwhile
    step = "promoting the node to voter";
    give(node, RoleChange.Role.VOTER);
    awaitFollowed();
    return new ChangeResult.Done(node.name() + " is a voter now");
  }

  /**
   * Swapping two voters in one step is safe in Ratis only if the old one no longer votes. With a
   * fixed number of copies, a listener of shard 0 votes in other shards.
   */
  private void requirePredecessorStopped(Member node) throws Ended, InterruptedException {
    Membership now = replica.membership().present();
    for (Member voter : present().placement().isOnAllNodes() ? now.voters() : now.all()) {
      if (voter.name().equals(node.name())
          && voter.equals(now.named(node.name()).getFirst()) // not an earlier replacement
          && !voter.id().equals(node.id())
          && !voter.httpAddress().equals(node.httpAddress())
          && stateOf(voter, replica).filter(NodeState::runs).isPresent()) {
        throw new Ended(
            new ChangeResult.Refused(
                voter.name()
                    + " is still running at "
                    + voter.httpAddress()
                    + ", and only a lost voter can be replaced. If the others are a majority"
                    + " without it, stop it and retry. Otherwise "
                    + (now.contains(node.id())
                        ? "cancel the replacement with remove-node " + node.name() + ", "
                        : "")
                    + "restart the new node with another name and an empty data directory,"
                    + " add it with add-node, and then remove the old one with remove-node"));
      }
    }
  }

  private ShardMap present() {
    ShardMap now = table.current();
    return now.hasStoredPlacement() ? now : shards;
  }

  /** A scale-out may store the first table while the job runs. */
  private boolean isPlaced() {
    return present().hasStoredPlacement();
  }

  private boolean covers(ShardReplica shard) {
    return shard.equals(replica) || !isPlaced();
  }

  private void awaitNoSplit() throws Ended, InterruptedException {
    while (true) {
      Optional<String> split = ReplicaMoves.splitIn(present());
      if (split.isEmpty()) {
        return;
      }
      step = split.get();
      requireLeading();
      Pause.of(PAUSE);
    }
  }

  private void awaitRunning(Member node) throws Ended, InterruptedException {
    progress();
    while (stateOf(node, replica).filter(NodeState::runs).isEmpty()) {
      pause(START_LIMIT, " has not started its replica within " + START_LIMIT.toSeconds() + " s");
    }
  }

  /** Waits for the change as long as the node answers on both its ports. */
  private void give(Member node, RoleChange.Role role)
      throws NotLeader, Unavailable, InterruptedException {
    progress();
    new RoleChange(node, role).make(replica, () -> keepsAnswering(node));
  }

  private boolean keepsAnswering(Member node) throws InterruptedException {
    if (stateOf(node, replica).isPresent() && peers.isListening(goal.node().raft())) {
      progress();
    }
    return !isStalled(SILENCE_LIMIT);
  }

  /**
   * Waits until the node is a listener, which it becomes after it has received the existing state.
   * No index shows the progress of that transfer.
   */
  private void awaitListed(Member node, ShardReplica shard) throws Ended, InterruptedException {
    progress();
    while (covers(shard) && !shard.membership().present().contains(node.id())) {
      step = "the node receives the log of shard " + shard.shard();
      requireLeading();
      if (shard.leader() != null && stateOf(node, replica).isPresent()) {
        progress();
      }
      pause(
          SILENCE_LIMIT,
          " has not received shard "
              + shard.shard()
              + ": the node does not answer, or the shard has no leader");
    }
  }

  private void awaitCaughtUp(Member node, ShardReplica shard) throws Ended, InterruptedException {
    long committed = shard.status().commitIndex();
    long applied = -1;
    progress();
    while (covers(shard) && applied < committed) {
      requireLeading();
      long before = applied;
      applied = stateOf(node, shard).map(NodeState::appliedIndex).orElse(applied);
      step =
          "the node is catching up"
              + (shards.shardCount() == 1 ? ", " : " in shard " + shard.shard() + ", ")
              + Math.max(0, committed - applied)
              + " entries are left";
      if (applied > before) {
        progress();
      }
      pause(STALL_LIMIT, " has stalled at entry " + applied + " of " + committed);
    }
  }

  private void awaitFollowed() throws Ended, InterruptedException {
    progress();
    while (true) {
      Optional<Integer> lagging = ShardMembershipReconciler.lagging(shards);
      if (lagging.isEmpty() || isPlaced()) {
        return;
      }
      String shard = "shard " + lagging.get();
      step = shard + " is applying the membership change";
      requireLeading();
      pause(
          STALL_LIMIT,
          " is a voter in the first shard, and "
              + shard
              + " has not applied the membership change yet");
    }
  }

  private Optional<NodeState> stateOf(Member node, ShardReplica shard) throws InterruptedException {
    return peers.state(cluster.clusterId(), node, shard.shard());
  }

  private void requireLeading() throws Ended {
    if (!replica.isLeader()) {
      throw new Ended(new ChangeResult.LeaderElsewhere());
    }
  }

  private void progress() {
    progressNanos = System.nanoTime();
  }

  private boolean isStalled(Duration limit) {
    return System.nanoTime() - progressNanos > limit.toNanos();
  }

  /** Pauses before the next poll, or ends the job if there was no progress for too long. */
  private void pause(Duration limit, String stalled) throws Ended, InterruptedException {
    if (isStalled(limit)) {
      throw new Ended(new ChangeResult.NotNow(goal.node().name() + stalled));
    }
    Pause.of(PAUSE);
  }
}
