package io.rafttsdb.node.cluster.health;

import io.rafttsdb.node.admission.ClockGauge;
import io.rafttsdb.node.admission.DiskGauge.DiskState;
import io.rafttsdb.node.admission.HeadGauge;
import io.rafttsdb.node.cluster.bootstrap.StartExchange;
import io.rafttsdb.node.cluster.messages.NodeState;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.cluster.messages.ShardSummary;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.monitor.SelfMonitor.PeerState;
import io.rafttsdb.node.placement.Survey;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.ReplicaStatus;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.raft.schedule.LoopFailures;
import io.rafttsdb.raft.schedule.Rounds;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Polls the other voters of this node's shards every second, and passes their answers to the {@link
 * ResourceJudge}. Shard 0's leader also polls the listeners that hold shards, and tells the others
 * who is up and who leads.
 */
public final class PeerMonitor implements MetricSource, AutoCloseable {

  public static final Duration PERIOD = Duration.ofSeconds(1);

  private final ShardTable table;
  private final PeerClient peers;
  private final StartExchange starts;
  private final DiskMonitor disk;
  private final ResourceJudge judge;
  private final PeerHealth health = new PeerHealth(System::nanoTime);
  private final LeaderLog leaderLog = new LeaderLog();

  private final Rounds thread = new Rounds("peers", this::round);

  private volatile Map<Member, PeerState> peerStates = Map.of();

  private volatile Map<String, NodeState> lastAnswers = Map.of();

  private volatile Set<String> successors = Set.of();

  /** Member ids by shard, from the last poll. */
  private volatile Map<Integer, String> heardLeaders = Map.of();

  /** The members that this node does not poll, and that shard 0's leader last said are up. */
  private volatile Set<String> heardUp = Set.of();

  public PeerMonitor(
      ShardTable table,
      PeerClient peers,
      StartExchange starts,
      DiskMonitor disk,
      ClockGauge clock,
      HeadGauge head,
      int priority) {
    this.table = table;
    this.peers = peers;
    this.starts = starts;
    this.disk = disk;
    this.judge = new ResourceJudge(peers, disk, clock, head, priority);
  }

  public void start(LoopFailures failures) {
    disk.start(failures);
    thread.start(failures);
  }

  private Duration round() throws InterruptedException {
    boolean _ = table.checkLeader();
    ShardMap shards = table.current();
    if (!shards.isEmpty()) {
      poll(shards);
    } else {
      disk.clearPlan();
      health.update(Set.of(), Set.of()); // no peer is polled
      heardUp = Set.of();
      peerStates = Map.of();
    }
    return PERIOD;
  }

  private void poll(ShardMap shards) throws InterruptedException {
    Map<Integer, List<Member>> voters = votersByShard(shards);
    List<Member> others = polled(shards, voters);
    DiskState ownDisk = disk.state(); // before the others are asked: see DiskPlan.ofFollower
    Map<String, NodeState> answers = new HashMap<>();
    health.pollStarted();
    peers
        .states(
            shards.clusterId(),
            others,
            0,
            starts::addRemembered,
            member -> health.answered(member.name()))
        .forEach((member, state) -> answers.put(member.name(), state));
    health.update(others.stream().map(Member::name).collect(Collectors.toSet()), answers.keySet());
    peerStates = states(others, answers);
    noteViews(shards, others, answers);
    for (ShardReplica shard : shards.localReplicas()) {
      ReplicaStatus status = shard.status();
      Member leader = status.leader();
      leaderLog.update(shard.shard(), leader == null ? null : leader.name(), status.term());
    }
    judge.judge(shards, new ResourceJudge.Poll(ownDisk, voters, others, answers, heardLeaders));
  }

  private static Map<Integer, List<Member>> votersByShard(ShardMap shards) {
    Map<Integer, List<Member>> voters = new TreeMap<>();
    voters.put(Placement.HOME_SHARD, shards.members().voters());
    for (ShardReplica replica : shards.localReplicas()) {
      Membership group = replica.membership().present();
      if (group.contains(shards.self().id()) && !group.voters().isEmpty()) {
        voters.put(replica.shard(), group.voters());
      }
    }
    return voters;
  }

  private static List<Member> polled(ShardMap shards, Map<Integer, List<Member>> voters) {
    Stream<Member> members =
        shards.home().isLeader() && !shards.placement().isOnAllNodes()
            ? shards.members().all().stream()
            : voters.values().stream().flatMap(List::stream);
    return members.distinct().filter(each -> !each.name().equals(shards.self().name())).toList();
  }

  /** What a node says about itself is newer than what shard 0's leader has heard. */
  private void noteViews(ShardMap shards, List<Member> polled, Map<String, NodeState> answers) {
    Map<Integer, String> leaders = new HashMap<>();
    Set<String> up = new HashSet<>(heardUp);
    for (Member member : polled) {
      NodeState answer = answers.get(member.name());
      ShardSummary view = answer == null ? ShardSummary.NONE : answer.shards();
      view.leaders()
          .forEach((shard, id) -> {
            if (id.equals(member.id()) || !leaders.containsKey(shard)) {
              leaders.put(shard, id);
            }
          });
      if (!view.up().isEmpty()) {
        up = new HashSet<>(view.up());
      }
    }
    up.removeAll(polled.stream().map(Member::name).collect(Collectors.toSet()));
    up.remove(shards.self().name());
    up.removeIf(name -> shards.members().named(name).isEmpty());
    heardUp = up;
    lastAnswers = answers;
    heardLeaders = leaders;
    leaders.forEach(table.leaderHints()::heard);
  }

  /** Whether a member is polled, and is silent or not ready. Any thread. */
  public boolean isUnready(Member member) {
    return peerStates.getOrDefault(member, PeerState.READY) != PeerState.READY;
  }

  /** Whether a voter answered the last poll, but does not run the shard. Any thread. */
  public boolean lacks(Member voter, int shard) {
    NodeState state = lastAnswers.get(voter.name());
    return state != null && !state.runs(shard);
  }

  /**
   * Asks the members with these ids, except those known to be down, which would time out. Any
   * thread.
   */
  public Survey survey(ShardMap shards, Predicate<String> ids) throws InterruptedException {
    Map<Member, PeerState> states = peerStates;
    return peers.survey(
        shards, member -> ids.test(member.id()) && states.get(member) != PeerState.SILENT);
  }

  /** For this node's brief status; empty while Raft is not running. Any thread. */
  Optional<ShardSummary> shardView() {
    ShardMap shards = table.current();
    if (shards.isEmpty()) {
      return Optional.empty();
    }
    Map<Integer, Long> heads = new TreeMap<>();
    Map<Integer, String> leaders = new TreeMap<>();
    Set<String> up = new TreeSet<>();
    if (shards.home().isLeader()) {
      leaders.putAll(heardLeaders);
      up.addAll(ready());
      up.add(shards.self().name());
    }
    for (ShardReplica replica : shards.localReplicas()) {
      heads.put(replica.shard(), HeadGauge.expectedBytes(replica));
      if (replica.isLeader()) {
        leaders.put(replica.shard(), shards.self().id());
      }
    }
    return Optional.of(new ShardSummary(heads, leaders, up));
  }

  /** A voter that has missed only a poll or two keeps its state. */
  private Map<Member, PeerState> states(List<Member> others, Map<String, NodeState> answers) {
    Set<String> answering = health.answering();
    Map<Member, PeerState> states = new HashMap<>();
    for (Member other : others) {
      NodeState answer = answers.get(other.name());
      PeerState state;
      if (answer != null) {
        state = answer.isReady() ? PeerState.READY : PeerState.NOT_READY;
      } else if (answering.contains(other.name())) {
        state = peerStates.getOrDefault(other, PeerState.READY);
      } else {
        state = PeerState.SILENT;
      }
      states.put(other, state);
    }
    return Map.copyOf(states);
  }

  /**
   * Names of the polled members that have answered recently, and of the others that shard 0's
   * leader finds ready. Any thread.
   */
  public Set<String> answering() {
    Set<String> names = new HashSet<>(heardUp);
    names.addAll(health.answering());
    return names;
  }

  /** Those of {@link #answering} that can take work. Any thread. */
  public Set<String> ready() {
    Set<String> names = answering();
    peerStates.forEach((member, state) -> {
      if (state == PeerState.NOT_READY) {
        names.remove(member.name());
      }
    });
    return names;
  }

  /** The other voters by HTTP address; null unless this node leads the first shard. Any thread. */
  public @Nullable Map<String, PeerState> ledVoters() {
    ShardMap shards = table.current();
    if (shards.isEmpty() || !shards.home().isLeader()) {
      return null;
    }
    Map<Member, PeerState> polled = peerStates; // first: health knows a new voter before this does
    Set<String> answering = health.answering();
    Map<String, PeerState> states = new HashMap<>();
    polled.forEach((voter, state) ->
        states.put(
            voter.httpAddress(), answering.contains(voter.name()) ? state : PeerState.SILENT));
    successors.forEach(address -> states.replace(address, PeerState.SILENT, PeerState.NOT_READY));
    return states;
  }

  /** Sets the HTTP addresses at which a node answers that is taking over from a silent voter. */
  public void noteSuccessors(Set<String> addresses) {
    successors = addresses;
  }

  @Override
  public void collect(MetricSink sink) {
    health.collect(sink);
  }

  @Override
  public void close() {
    thread.close();
    disk.close();
  }
}
