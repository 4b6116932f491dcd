package io.rafttsdb.node.cluster.members;

import io.rafttsdb.node.cluster.identity.Identity;
import io.rafttsdb.node.cluster.identity.Identity.ClusterMember;
import io.rafttsdb.node.cluster.messages.BootstrapPeers.Invitation;
import io.rafttsdb.node.cluster.messages.BootstrapPeers.PrepareAnswer;
import io.rafttsdb.node.cluster.messages.NodeState;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.cluster.messages.ShardPeers;
import io.rafttsdb.node.config.MemberAddress;
import io.rafttsdb.node.peer.PeerTransport.WrongNode;
import io.rafttsdb.node.placement.GroupGoal;
import io.rafttsdb.node.placement.GroupStep;
import io.rafttsdb.node.placement.GroupView;
import io.rafttsdb.node.placement.HomeVoters;
import io.rafttsdb.node.placement.Replacement;
import io.rafttsdb.node.placement.VoterRules;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.shard.StoreUnavailable;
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
 *   complete   it has the log and the blocks; now a voter that it replaces is removed
 *   voter      it is promoted
 * </pre>
 *
 * <p>Each step follows from the current state, so a job interrupted by a crash or a leader change
 * resumes when the same request is sent to the new leader. A replacement is recorded, so that the
 * leader also resumes it by itself.
 *
 * <p>The job covers only shard 0, where the node may remain a listener if shards have a fixed
 * number of copies. {@link ReplicaMoves} waits for the other shards.
 */
final class JoinJob {

  /** The node to make a voter, with the addresses at which the others reach it. */
  record JoinGoal(Kind kind, MemberAddress node) {

    enum Kind {
      /** The node is an additional member. */
      ADD,
      /** The node replaces a lost member of its name. */
      REPLACE
    }

    String text() {
      return (kind == Kind.ADD ? "adding " : "replacing ") + node.name();
    }
  }

  private static final Duration PAUSE = Duration.ofMillis(100);
  private static final Duration START_LIMIT = Duration.ofMinutes(1);
  private static final Duration STALL_LIMIT = Duration.ofMinutes(1);
  private static final Duration POLL_PAUSE = Duration.ofMillis(500);
  private static final int FAILURES_MAX = 30;

  private final JoinGoal goal;
  private final Identity.Joined cluster;
  private final ShardMap shards;
  private final ShardTable table;
  private final ReplacementLog replacements;
  private final ShardReplica replica;
  private final PeerClient peers;
  private volatile String step = "contacting the node";
  private volatile @Nullable Member newcomer;
  private volatile boolean isForced;
  private volatile Optional<Replacement> recorded = Optional.empty();

  /** Names the blocks that were given up, for the result. */
  private volatile String losses = "";

  /** When the present wait began or last saw progress. Owned by the job's thread. */
  private long progressNanos;

  JoinJob(
      JoinGoal goal,
      Identity.Joined cluster,
      ShardMap shards,
      ReplacementLog replacements,
      PeerClient peers) {
    this.replacements = replacements;
    this.table = replacements.store().table();
    this.goal = goal;
    this.cluster = cluster;
    this.shards = shards;
    this.replica = shards.home();
    this.peers = peers;
  }

  JoinGoal goal() {
    return goal;
  }

  /** The progress, such as {@code adding node4: node4 is catching up in shard 0}. */
  String text() {
    return goal.text() + ": " + step + losses;
  }

  String losses() {
    return losses;
  }

  /** Once a request says so, blocks that only the replaced member may have are given up. */
  void force(boolean forced) {
    if (forced) {
      isForced = true;
    }
  }

  /** The replacement that ends when the new member has all its copies. */
  Optional<Replacement> recorded() {
    return recorded;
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
    } catch (Unavailable | StoreUnavailable e) {
      return replica.isLeader()
          ? new ChangeResult.NotNow(goal.text() + ": " + e.getMessage())
          : new ChangeResult.LeaderElsewhere();
    }
  }

  private Member newMember() throws IOException, Ended, InterruptedException {
    List<ClusterMember> members = new ArrayList<>();
    for (Member member : replica.membership().present().all()) {
      members.add(new ClusterMember(MemberAddress.of(member), member.incarnation()));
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
      throws IOException, NotLeader, Unavailable, StoreUnavailable, Ended, InterruptedException {
    Membership now = replica.membership().present();
    if (goal.kind() == JoinGoal.Kind.ADD) {
      Optional<Refusal> refusal =
          MembershipRules.addRefusal(
              now, goal.node(), node.incarnation(), shards.placement().isOnAllNodes());
      if (refusal.isPresent()) {
        return new ChangeResult.Refused(refusal.get().reason());
      }
    }

    requirePredecessorStopped(node);
    step = "the node is starting";
    awaitRunning(node);
    requireClusterVersion(node);
    if (!peers.isListening(goal.node().raft())) {
      return new ChangeResult.Refused(
          node.name()
              + " is running, but can't be reached for Raft at "
              + node.raftAddress()
              + "; retry with the correct Raft address (raft)");
    }
    Optional<Member> former =
        now.named(node.name()).stream().filter(each -> !each.id().equals(node.id())).findFirst();
    if (goal.kind() == JoinGoal.Kind.REPLACE && former.isPresent()) {
      replacements.begin(node, former.get());
    }
    recorded = replacements.unfinished(node.name());
    reach(node, now.named(node.name()).stream().anyMatch(now::isVoter));

    String role = shards.members().isVoter(node) ? " is a voter" : " is a member";
    return new ChangeResult.Done(node.name() + role + (now.isVoter(node) ? "" : " now") + losses);
  }

  /**
   * Refuses a node of an older release, which would exit at the first entry or snapshot that it
   * can't read.
   */
  private void requireClusterVersion(Member node) throws IOException, Ended, InterruptedException {
    int known =
        new ShardPeers(
                peers.transport(), cluster.clusterId(), replica.shard(), cluster.foundersVersion())
            .knownVersion(node);
    int needed = shards.clusterVersion();
    if (known < needed) {
      throw new Ended(
          new ChangeResult.Refused(
              node.name()
                  + " runs an older release, which does not know cluster version "
                  + needed
                  + "; upgrade it, and repeat the request"));
    }
  }

  /**
   * Takes steps until the node has its role. There is no time limit while it answers, since a
   * download may take hours.
   */
  private void reach(Member node, boolean inheritsVote)
      throws NotLeader, StoreUnavailable, Unavailable, Ended, InterruptedException {
    progress();
    int failures = 0;
    while (true) {
      try {
        if (advance(node, inheritsVote)) {
          return;
        }
      } catch (Unavailable e) {
        if (++failures == FAILURES_MAX) {
          throw e;
        }
        step = "retrying, since " + e.getMessage();
        Pause.of(POLL_PAUSE);
      }
    }
  }

  /** Takes one step. Returns whether the node has its role, and all data of shard 0. */
  private boolean advance(Member node, boolean inheritsVote)
      throws NotLeader, StoreUnavailable, Unavailable, Ended, InterruptedException {
    awaitNoSplit();
    requirePredecessorStopped(node); // it may have come back meanwhile
    VoterChange change = new VoterChange(replica, peers);
    Membership now = change.group();
    GroupGoal wanted =
        GroupGoal.joining(
            now, node, HomeVoters.getsVote(present().placement(), now, node, inheritsVote));
    boolean givesUp = isForced;
    checkLastCopies(wanted.replaced(), givesUp);
    GroupView view = change.look(present(), List.of(node));
    if (!now.contains(node.id())) {
      step = "the node receives the log and the blocks";
    }
    GroupStep taken = change.take(givesUp ? wanted.givingUpReplaced() : wanted, view, _ -> true);
    if (view.state(node.id()) != GroupView.State.SILENT) {
      progress();
    } else {
      requireSameIncarnation(node);
    }
    Optional<String> left = view.whyIncomplete(node.id());
    switch (taken) {
      case GroupStep.Change _, GroupStep.HandOver _ -> {
        return false;
      }
      case GroupStep.Rest _ when left.isEmpty() -> {
        return true;
      }
      case GroupStep.Rest _ -> step = left.orElseThrow();
      case GroupStep.Wait wait when wait.obstacle() == GroupStep.Obstacle.LAST_COPY ->
          throw new Ended(new ChangeResult.Refused(wait.reason()));
      case GroupStep.Wait wait -> step = wait.reason();
    }
    pause(
        STALL_LIMIT,
        " has not answered for "
            + STALL_LIMIT.toSeconds()
            + " s; start it, and repeat the request");
    Pause.of(POLL_PAUSE);
    return false;
  }

  /**
   * The other shards give a node up once it has left shard 0, so this is the last moment to refuse
   * for the sake of their blocks.
   */
  private void checkLastCopies(List<String> replaced, boolean givesUp)
      throws Ended, InterruptedException {
    if (replaced.isEmpty()) {
      return;
    }
    StringBuilder found = new StringBuilder();
    for (String lost : replaced) {
      GroupPoll poll = GroupPoll.by(replica, present(), peers);
      Optional<String> blocks =
          givesUp ? poll.blocksOnlyOn(lost) : poll.blocksOfOtherShardsOnlyOn(lost);
      if (blocks.isPresent() && !givesUp) {
        requireLeading();
        throw new Ended(new ChangeResult.Refused(VoterRules.lastCopyAdvice(lost, blocks.get())));
      }
      blocks.map(VoterRules::givenUpNotice).ifPresent(found::append);
    }
    losses = found.toString();
  }

  /**
   * Refuses to replace a member that still runs, since its name may have been typed by mistake.
   * With a fixed number of copies, a listener of shard 0 votes in other shards.
   */
  private void requirePredecessorStopped(Member node)
      throws Ended, StoreUnavailable, InterruptedException {
    Membership now = replica.membership().present();
    for (Member voter : present().placement().isOnAllNodes() ? now.voters() : now.all()) {
      if (voter.name().equals(node.name())
          && voter.equals(now.named(node.name()).getFirst()) // not an earlier replacement
          && !voter.id().equals(node.id())
          && !voter.httpAddress().equals(node.httpAddress())
          && peers
              .state(cluster.clusterId(), voter, replica.shard())
              .filter(NodeState::runs)
              .isPresent()) {
        // Otherwise the leader would resume the replacement when that member next restarts.
        replacements.end(
            replacements.unfinished(node.name()).filter(begun -> begun.node().equals(goal.node())));
        throw new Ended(
            new ChangeResult.Refused(
                voter.name()
                    + " is still running at "
                    + voter.httpAddress()
                    + ", and only a lost voter can be replaced. If the others are a majority"
                    + " without it, stop it and retry. Otherwise "
                    + (now.contains(node.id())
                        ? "cancel the replacement with replace-node " + node.name() + " --cancel, "
                        : "")
                    + "restart the new node with another name and an empty data directory,"
                    + " add it with add-node, and then remove the old one with remove-node"));
      }
    }
  }

  /** The map of the job's start stands in while shard 0 restarts on this node. */
  private ShardMap present() {
    ShardMap now = table.current();
    return now.isEmpty() ? shards : now;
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
    while (!peers.hasStarted(cluster.clusterId(), node, replica.shard())) {
      requireSameIncarnation(node);
      pause(START_LIMIT, " has not started its replica within " + START_LIMIT.toSeconds() + " s");
    }
  }

  /**
   * Ends the job if the node has set its files aside since it was invited, and so has given up the
   * incarnation that it named.
   */
  private void requireSameIncarnation(Member node) throws Ended, InterruptedException {
    try {
      if (peers.identityOf(goal.node()) instanceof Identity.Vacant) {
        throw new Ended(new ChangeResult.NotNow(node.name() + " has just set its files aside"));
      }
    } catch (IOException e) {
      // the caller limits the silence
    }
  }

  private void requireLeading() throws Ended {
    if (!replica.isLeader()) {
      throw new Ended(new ChangeResult.LeaderElsewhere());
    }
  }

  private void progress() {
    progressNanos = System.nanoTime();
  }

  /** Pauses before the next poll, or ends the job if there was no progress for too long. */
  private void pause(Duration limit, String stalled) throws Ended, InterruptedException {
    if (System.nanoTime() - progressNanos > limit.toNanos()) {
      throw new Ended(new ChangeResult.NotNow(goal.node().name() + stalled));
    }
    Pause.of(PAUSE);
  }
}
