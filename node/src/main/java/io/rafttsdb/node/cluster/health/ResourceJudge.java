package io.rafttsdb.node.cluster.health;

import io.rafttsdb.node.admission.ClockGauge;
import io.rafttsdb.node.admission.ClockGauge.ClockVerdict;
import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.admission.DiskGauge.DiskState;
import io.rafttsdb.node.admission.HeadGauge;
import io.rafttsdb.node.cluster.leaders.LeaderBalancer;
import io.rafttsdb.node.cluster.leaders.LeadershipTransfer;
import io.rafttsdb.node.cluster.messages.NodeState;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.ShardReplica;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides from each poll what the disks, Heads and clocks of the nodes allow, and which node should
 * lead. For one thread.
 */
final class ResourceJudge {

  private static final Logger log = LoggerFactory.getLogger(ResourceJudge.class);

  /** An overloaded node needs several seconds for a transfer. */
  private static final Duration HAND_OVER_LIMIT = Duration.ofSeconds(10);

  private static final Duration HAND_OVER_PAUSE = Duration.ofSeconds(10);

  private final PeerClient peers;
  private final DiskMonitor disk;
  private final ClockGauge clock;
  private final HeadGauge head;
  private final ClockComparison comparison;
  private final LeaderBalancer balancer;
  private final int priority;
  private Deadline nextHandOver = Deadline.after(Duration.ZERO);

  /**
   * One poll of the other nodes.
   *
   * @param ownDisk from before the poll
   * @param answers by name
   * @param leaders member ids by shard
   */
  record Poll(
      DiskState ownDisk,
      Map<Integer, List<Member>> voters,
      List<Member> others,
      Map<String, NodeState> answers,
      Map<Integer, String> leaders) {}

  ResourceJudge(
      PeerClient peers, DiskMonitor disk, ClockGauge clock, HeadGauge head, int priority) {
    this.peers = peers;
    this.disk = disk;
    this.clock = clock;
    this.head = head;
    this.comparison = new ClockComparison(clock);
    this.balancer = new LeaderBalancer(peers);
    this.priority = priority;
  }

  void judge(ShardMap shards, Poll poll) throws InterruptedException {
    String self = shards.self().name();
    Map<String, NodeState> answers = poll.answers;
    List<ShardReplica> led =
        shards.localReplicas().stream().filter(ShardReplica::isLeader).toList();
    if (shards.placement().isOnAllNodes()) {
      head.update(answers.values().stream().mapToLong(NodeState::headLimitBytes), List.of());
    } else {
      head.update(LongStream.empty(), headsOfVoters(shards, led, answers));
    }
    Set<String> rightClocks = comparison.judge(timekeepers(shards), self, answers);
    if (led.isEmpty()) {
      disk.decideAsFollower(poll.ownDisk, poll.voters, self, answers);
      return;
    }
    Set<String> withRoom =
        disk.decideAsLeader(
            led.stream().map(each -> ledShard(shards, each)).toList(), self, answers);
    boolean isClockOff = clock.verdict().kind() == ClockVerdict.Kind.UNFIT;
    if (withRoom.isEmpty() && !isClockOff) {
      balancer.round(shards, priority, fit(answers, rightClocks), poll.leaders);
      return;
    }
    Set<String> wanted = isClockOff ? rightClocks : withRoom;
    Set<String> alsoWanted = isClockOff ? withRoom : rightClocks;
    List<Member> candidates = poll.others.stream().filter(o -> wanted.contains(o.name())).toList();
    List<Member> best = candidates.stream().filter(o -> alsoWanted.contains(o.name())).toList();
    handOver(isClockOff ? "clock skew" : "low disk space", led, best, candidates);
  }

  /**
   * Whose clocks form the median: those of shard 0's voters, and this node's if it is a lasting
   * listener.
   */
  private static List<Member> timekeepers(ShardMap shards) {
    Membership members = shards.members();
    return !shards.placement().isOnAllNodes() && !members.isVoter(shards.self())
        ? Stream.concat(members.voters().stream(), Stream.of(shards.self())).toList()
        : members.voters();
  }

  private static boolean hasSeries(ShardMap shards, ShardReplica replica) {
    return shards.routes().shards().contains(replica.shard());
  }

  private static DiskMonitor.LedShard ledShard(ShardMap shards, ShardReplica replica) {
    return new DiskMonitor.LedShard(
        hasSeries(shards, replica),
        replica.membership().present().voters(),
        replica.membership().contacts());
  }

  private static List<HeadGauge.Voter> headsOfVoters(
      ShardMap shards, List<ShardReplica> led, Map<String, NodeState> answers) {
    Set<String> names =
        led.stream()
            .filter(replica -> hasSeries(shards, replica))
            .flatMap(replica -> replica.membership().present().voters().stream())
            .map(Member::name)
            .collect(Collectors.toSet());
    List<HeadGauge.Voter> voters = new ArrayList<>();
    answers.forEach((name, state) -> {
      if (names.contains(name)) {
        voters.add(new HeadGauge.Voter(name, state.headLimitBytes(), state.shards().headBytes()));
      }
    });
    return voters;
  }

  /** The leader priorities of the other voters that are ready, with disk space and a good clock. */
  private static Map<String, Integer> fit(Map<String, NodeState> answers, Set<String> rightClocks) {
    Map<String, Integer> fit = new HashMap<>();
    answers.forEach((name, state) -> {
      if (state.isReady() && state.hasRoom() && rightClocks.contains(name)) {
        fit.put(name, state.priority());
      }
    });
    return fit;
  }

  private void handOver(
      String why, List<ShardReplica> led, List<Member> best, List<Member> candidates)
      throws InterruptedException {
    if (candidates.isEmpty() || !nextHandOver.isOver()) {
      return;
    }
    nextHandOver = Deadline.after(HAND_OVER_PAUSE);
    log.warn("{} on this node: trying to transfer leadership", why);
    for (ShardReplica shard : led) {
      Membership group = shard.membership().present();
      List<Member> successors =
          LeadershipTransfer.electable(
              best.stream().anyMatch(group::isVoter) ? best : candidates, group);
      if (!successors.isEmpty()) {
        new LeadershipTransfer(shard, peers).tryHandOver(successors, HAND_OVER_LIMIT);
      }
    }
  }
}
