package io.rafttsdb.node.cluster.members;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.cluster.leaders.LeadershipTransfer;
import io.rafttsdb.node.cluster.messages.HeldBlocks;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.config.Address;
import io.rafttsdb.node.placement.GroupGoal;
import io.rafttsdb.node.placement.GroupStep;
import io.rafttsdb.node.placement.GroupView;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.RaftGroupAdmin;
import io.rafttsdb.raft.ReplicaFailure.NotLeader;
import io.rafttsdb.raft.ReplicaFailure.Unavailable;
import io.rafttsdb.raft.ReplicaStatus;
import io.rafttsdb.raft.ShardReplica;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One step of a shard's leader towards a {@link GroupGoal}. No other class changes the members of a
 * Raft group.
 *
 * <p>Invariant: a step is taken only if the group is still the one that this object saw when it was
 * created. So the caller creates it before it reads the goal and asks the members, and creates a
 * new one for each attempt. For one thread.
 */
public final class VoterChange {
  private static final Logger log = LoggerFactory.getLogger(VoterChange.class);
  private static final Duration CHANGE_LIMIT = Duration.ofSeconds(20);
  private static final Duration HAND_OVER_LIMIT = Duration.ofSeconds(4);

  private final ShardReplica replica;
  private final PeerClient peers;
  private final Membership group;
  private final ReplicaStatus status;

  /** By id. The group may still have nodes that have left the cluster. */
  private final Map<String, Member> known = new HashMap<>();

  public VoterChange(ShardReplica replica, PeerClient peers) {
    this.replica = replica;
    this.peers = peers;
    this.group = replica.membership().present();
    this.status = replica.status();
  }

  public ShardReplica replica() {
    return replica;
  }

  public Membership group() {
    return group;
  }

  public long term() {
    return status.term();
  }

  public boolean isCommittedAndUnchanged() {
    return group.settled()
        && group.index() <= status.commitIndex()
        && replica.isReadyLeader()
        && replica.status().term() == status.term()
        && replica.membership().present().equals(group);
  }

  /** Asks the members, and the nodes that may become members. */
  public GroupView look(ShardMap shards, List<Member> newcomers) throws InterruptedException {
    Stream.of(shards.members().all(), newcomers, group.all())
        .flatMap(List::stream)
        .forEach(member -> known.put(member.id(), member));

    return GroupPoll.by(replica, shards, peers).view(replica.shard(), group, newcomers);
  }

  /**
   * Takes the next step, if there is one, and returns it.
   *
   * @param view from {@link #look}
   * @param isWanted whether a new listener's download is still worth waiting for
   * @throws Unavailable if the step failed, or its outcome is unknown
   */
  public GroupStep take(GroupGoal goal, GroupView view, Predicate<Member> isWanted)
      throws NotLeader, Unavailable, InterruptedException {
    if (!replica.isLeader()) {
      throw new NotLeader(replica.leader());
    }
    if (!isCommittedAndUnchanged()) {
      return new GroupStep.Wait("an election or another change of members is completing");
    }
    GroupStep step = goal.next(view);
    if (step instanceof GroupStep.HandOver(List<String> successors)) {
      new LeadershipTransfer(replica, peers).tryHandOver(members(successors), HAND_OVER_LIMIT);
    } else if (step instanceof GroupStep.Change(List<String> voters, List<String> listeners)) {
      // Waiting for a member that lags may have taken seconds.
      if (GroupPoll.silentFor(replica).stream().anyMatch(view::runs)) {
        return new GroupStep.Wait("a member has just fallen silent");
      }
      if (hasNewBlocks(view)) {
        return new GroupStep.Wait("checking a block that has just been added");
      }
      replica
          .membership()
          .change(
              group, members(voters), members(listeners), patience(members(listeners), isWanted));
      log.info("shard {}: voters {}, listeners {}", replica.shard(), voters, listeners);
    }
    return step;
  }

  /** Asks the members, and takes the next step towards a goal that adds no node. */
  public GroupStep take(GroupGoal goal, ShardMap shards)
      throws NotLeader, Unavailable, InterruptedException {
    return take(goal, look(shards, List.of()), _ -> false);
  }

  /** Whether the shard has a block that the view does not know of, and so says nothing about. */
  boolean hasNewBlocks(GroupView view) {
    return !Set.copyOf(view.blocks()).containsAll(HeldBlocks.builtIn(replica));
  }

  private List<Member> members(List<String> ids) {
    return ids.stream().map(id -> requireNonNull(known.get(id), id)).toList();
  }

  private RaftGroupAdmin.WaitPolicy patience(List<Member> listeners, Predicate<Member> isWanted) {
    List<Member> newcomers = listeners.stream().filter(each -> !group.contains(each.id())).toList();
    Deadline deadline = Deadline.after(CHANGE_LIMIT);
    return newcomers.isEmpty()
        ? () -> !deadline.isOver()
        : new CatchUpTimeout(newcomers, isWanted, this::answers, System::nanoTime);
  }

  private boolean answers(Member member) throws InterruptedException {
    return peers.hasStarted(replica.clusterId(), member, replica.shard())
        && peers.isListening(Address.parse(member.raftAddress()));
  }
}
