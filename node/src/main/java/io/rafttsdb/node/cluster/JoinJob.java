package io.rafttsdb.node.cluster;

import io.rafttsdb.node.cluster.BootstrapEndpoints.BootstrapPeers.Invitation;
import io.rafttsdb.node.cluster.BootstrapEndpoints.BootstrapPeers.PrepareAnswer;
import io.rafttsdb.node.cluster.Identity.ClusterMember;
import io.rafttsdb.node.cluster.MembershipChanges.ChangeResult;
import io.rafttsdb.node.cluster.MembershipChanges.MembershipRules;
import io.rafttsdb.node.cluster.MembershipChanges.RetriedChange;
import io.rafttsdb.node.cluster.StatusEndpoint.NodeState;
import io.rafttsdb.node.config.Address;
import io.rafttsdb.node.config.NodeConfig.MemberAddress;
import io.rafttsdb.node.http.PeerTransport.WrongNode;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.RaftGroupAdmin;
import io.rafttsdb.raft.RaftGroupAdmin.Membership;
import io.rafttsdb.raft.ReplicaFailure.NotLeader;
import io.rafttsdb.raft.ReplicaFailure.Unavailable;
import io.rafttsdb.raft.ShardReplica;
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
  private final List<ShardReplica> shards;
  private final ShardReplica replica;
  private final RaftGroupAdmin admin;
  private final RetriedChange changes;
  private final PeerClient peers;
  private volatile String step = "asking the node";
  private volatile @Nullable Member newcomer;

  JoinJob(JoinGoal goal, Identity.Joined cluster, List<ShardReplica> shards, PeerClient peers) {
    this.goal = goal;
    this.cluster = cluster;
    this.shards = shards;
    this.replica = shards.getFirst();
    this.admin = replica.membership();
    this.changes = new RetriedChange(replica);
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
      String refusal = MembershipRules.addressRefusal(admin.present(), node);
      if (!refusal.isEmpty()) {
        return new ChangeResult.Refused(refusal);
      }
      if (goal.kind() == JoinGoal.Kind.REPLACE && admin.present().named(node.name()).isEmpty()) {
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
    for (Member member : admin.present().all()) {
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
      case PrepareAnswer.Ready(String incarnation) ->
          new Member(node.name(), incarnation, "" + node.raft(), "" + node.http());
      case PrepareAnswer.Refused(String reason) ->
          throw new Ended(
              new ChangeResult.Refused(
                  node.name() + " at " + node.http() + " does not come: " + reason));
    };
  }

  private ChangeResult join(Member node)
      throws NotLeader, Unavailable, Ended, InterruptedException {
    Membership now = admin.present();
    if (goal.kind() == JoinGoal.Kind.ADD) {
      String refusal = MembershipRules.addRefusal(now, goal.node(), node.incarnation());
      if (!refusal.isEmpty()) {
        return new ChangeResult.Refused(refusal);
      }
    }
    if (ShardMembershipReconciler.areSettled(shards) && now.isVoter(node)) {
      return new ChangeResult.Done(node.name() + " is a voter");
    }
    step = "the node starts";
    awaitRunning(node);
    if (!peers.isListening(goal.node().raft())) {
      return new ChangeResult.Refused(
          (node.name() + " runs, but can't be reached for Raft at " + node.raftAddress())
              + "; ask again with the right address (raft)");
    }
    step = "the node receives the log";
    changes.make(new JoinTarget(node, false));
    for (ShardReplica shard : shards) {
      awaitListed(node, shard);
      awaitCaughtUp(node, shard);
    }
    step = "the node becomes a voter";
    changes.make(new JoinTarget(node, true));
    awaitFollowed();
    return new ChangeResult.Done(node.name() + " is a voter now");
  }

  private void awaitRunning(Member node) throws Ended, InterruptedException {
    long start = System.nanoTime();
    while (stateOf(node).filter(NodeState::runs).isEmpty()) {
      if (System.nanoTime() - start > START_LIMIT.toNanos()) {
        throw ended(" has not started its replica within " + START_LIMIT.toSeconds() + " s");
      }
      Pause.of(PAUSE);
    }
  }

  private Optional<NodeState> stateOf(Member node) throws InterruptedException {
    return peers.state(cluster.clusterId(), node, 0);
  }

  /**
   * The target membership: the node is a voter or a listener. No other member has its name, except
   * the lost voter while the node is only a listener.
   */
  private final class JoinTarget implements RetriedChange.Target {
    private final Member node;
    private final boolean votes;
    private long seen = System.nanoTime();

    JoinTarget(Member node, boolean votes) {
      this.node = node;
      this.votes = votes;
    }

    @Override
    public boolean isReached(Membership now) {
      return votes ? now.isVoter(node) : now.contains(node.id());
    }

    @Override
    public List<Member> voters(Membership now) {
      return votes ? withNode(now.voters()) : now.voters();
    }

    @Override
    public List<Member> listeners(Membership now) {
      return votes ? others(now.listeners()) : withNode(now.listeners());
    }

    private List<Member> withNode(List<Member> members) {
      List<Member> list = others(members);
      list.add(node);
      return list;
    }

    private List<Member> others(List<Member> members) {
      List<Member> others = new ArrayList<>(members);
      others.removeIf(member -> member.name().equals(node.name()));
      return others;
    }

    @Override
    public boolean shouldRetry() throws InterruptedException {
      if (stateOf(node).isPresent() && peers.isListening(goal.node().raft())) {
        seen = System.nanoTime();
      }
      return System.nanoTime() - seen < SILENCE_LIMIT.toNanos();
    }
  }

  /**
   * Waits until the node is a listener, which it becomes after it has received the existing state.
   * No index shows the progress of that transfer.
   */
  private void awaitListed(Member node, ShardReplica shard) throws Ended, InterruptedException {
    long seen = System.nanoTime();
    while (!shard.membership().present().contains(node.id())) {
      step = "the node receives the log of shard " + shard.shard();
      requireLeading();
      if (shard.leader() != null && stateOf(node).isPresent()) {
        seen = System.nanoTime();
      } else if (System.nanoTime() - seen > SILENCE_LIMIT.toNanos()) {
        throw ended(
            " has not received shard "
                + shard.shard()
                + ": the node does not answer, or the shard has no leader");
      }
      Pause.of(PAUSE);
    }
  }

  private void awaitCaughtUp(Member node, ShardReplica shard) throws Ended, InterruptedException {
    long committed = shard.status().commitIndex();
    long applied = -1;
    long moved = System.nanoTime();
    while (applied < committed) {
      requireLeading();
      long before = applied;
      applied =
          peers
              .state(cluster.clusterId(), node, shard.shard())
              .map(NodeState::appliedIndex)
              .orElse(applied);
      step =
          "the node catches up"
              + (shards.size() == 1 ? ", " : " in shard " + shard.shard() + ", ")
              + Math.max(0, committed - applied)
              + " entries are left";
      if (applied > before) {
        moved = System.nanoTime();
      } else if (System.nanoTime() - moved > STALL_LIMIT.toNanos()) {
        throw ended(" stands still at entry " + applied + " of " + committed);
      }
      Pause.of(PAUSE);
    }
  }

  private void requireLeading() throws Ended {
    if (!replica.isLeader()) {
      throw new Ended(new ChangeResult.LeaderElsewhere());
    }
  }

  private void awaitFollowed() throws Ended, InterruptedException {
    long start = System.nanoTime();
    while (true) {
      Optional<ShardReplica> lagging = ShardMembershipReconciler.lagging(shards);
      if (lagging.isEmpty()) {
        return;
      }
      step = "shard " + lagging.get().shard() + " follows";
      requireLeading();
      if (System.nanoTime() - start > STALL_LIMIT.toNanos()) {
        throw ended(
            " is a voter in the first shard, and shard "
                + lagging.get().shard()
                + " has not followed yet");
      }
      Pause.of(PAUSE);
    }
  }

  private Ended ended(String why) {
    return new Ended(new ChangeResult.NotNow(goal.node().name() + why));
  }
}
