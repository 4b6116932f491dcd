package io.rafttsdb.node.cluster;

import io.rafttsdb.node.placement.Survey;
import io.rafttsdb.node.schedule.Rounds;
import io.rafttsdb.node.schedule.LoopFailures;
import io.rafttsdb.node.admission.ClockGauge;
import io.rafttsdb.node.admission.ClockGauge.ClockVerdict;
import io.rafttsdb.node.admission.DiskGauge.DiskState;
import io.rafttsdb.node.admission.HeadGauge;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.monitor.SelfMonitor.PeerState;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.ReplicaStatus;
import io.rafttsdb.raft.ShardReplica;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the other voters of this node's shards every second, checks disk and clock, and transfers
 * leadership if needed. With a placement table, shard 0's leader polls all members, and tells the
 * others who is up and who leads.
 */
public final class PeerMonitor implements MetricSource, AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(PeerMonitor.class);
  private static final Duration PERIOD = Duration.ofSeconds(1);

  /** An overloaded node needs several seconds for a transfer. */
  private static final Duration HAND_OVER_LIMIT = Duration.ofSeconds(10);

  private static final Duration HAND_OVER_PAUSE = Duration.ofSeconds(10);

  private final ShardTable table;
  private final PeerClient peers;
  private final DiskMonitor disk;
  private final ClockGauge clock;
  private final HeadGauge head;
  private final ClockComparison comparison;
  private final LeaderBalancer balancer;
  private final PeerHealth health = new PeerHealth(System::nanoTime);
  private final LeaderLog leaderLog = new LeaderLog();
  private final int priority;
  private final Rounds thread = new Rounds("peers", this::round);

  private volatile Map<Member, PeerState> peerStates = Map.of();

  private volatile Map<String, NodeState> lastAnswers = Map.of();

  /** Member ids by shard, from the last poll. */
  private volatile Map<Integer, String> heardLeaders = Map.of();

  /** The members that this node does not poll, and that shard 0's leader last said are up. */
  private volatile Set<String> heardUp = Set.of();

  // owned by the thread
  private long handedOverNanos = System.nanoTime() - HAND_OVER_PAUSE.toNanos();

  public PeerMonitor(
      ShardTable table,
      PeerClient peers,
      DiskMonitor disk,
      ClockGauge clock,
      HeadGauge head,
      int priority) {
    this.table = table;
    this.peers = peers;
    this.disk = disk;
    this.clock = clock;
    this.head = head;
    this.comparison = new ClockComparison(clock);
    this.balancer = new LeaderBalancer(peers);
    this.priority = priority;
  }

  public void start(LoopFailures failures) { disk.start(this::headBytes, failures); thread.start(failures);
  }

  /** A sealed Head needs no reserve beside its children, which are about to replace it. */
  private long headBytes() {
    ShardMap shards = table.current();
    return shards.isEmpty()
        ? -1
        : shards.localReplicas().stream()
            .filter(each -> each.storage().seal().isEmpty())
            .mapToLong(each -> each.storage().stats().bytes())
            .sum();
  }

  private Duration round() throws InterruptedException {
      boolean _ = table.checkLeader();
      ShardMap shards = table.current();
      if (!shards.isEmpty()) {
        evaluate(shards, shards.self().name());
      } else {
        disk.clearPlan();
        health.update(Set.of(), Set.of()); // no peer is polled
        heardUp = Set.of();
        peerStates = Map.of();
      }
return PERIOD;
  }

  private void evaluate(ShardMap shards, String self) throws InterruptedException {
    Map<Integer, List<Member>> voters = votersByShard(shards);
    List<Member> others = polled(shards, voters);
    DiskState ownDisk = disk.state(); // before the others are asked: see DiskPlan.ofFollower
    Map<String, NodeState> answers = new HashMap<>();
    health.pollStarted();
    peers
        .states(shards.clusterId(), others, 0, member -> health.answered(member.name()))
        .forEach((member, state) -> answers.put(member.name(), state));
    health.update(others.stream().map(Member::name).collect(Collectors.toSet()), answers.keySet());
    peerStates = states(others, answers);
    List<ShardReplica> led =
        shards.localReplicas().stream().filter(ShardReplica::isLeader).toList();
    if (shards.hasStoredPlacement()) {
      noteViews(shards, others, answers);
      head.update(LongStream.empty(), headsOfVoters(shards, led, answers));
    } else {
      head.update(answers.values().stream().mapToLong(NodeState::headLimitBytes), List.of());
    }
    for (ShardReplica shard : shards.localReplicas()) {
      ReplicaStatus status = shard.status();
      Member leader = status.leader();
      leaderLog.update(shard.shard(), leader == null ? null : leader.name(), status.term());
    }
    Set<String> rightClocks = comparison.judge(timekeepers(shards), self, answers);
    if (led.isEmpty()) {
      disk.decideAsFollower(ownDisk, voters, self, answers);
      return;
    }
    Set<String> withRoom =
        disk.decideAsLeader(
            led.stream().map(each -> ledShard(shards, each)).toList(), self, answers);
    boolean isClockOff = clock.verdict().kind() == ClockVerdict.Kind.UNFIT;
    if (withRoom.isEmpty() && !isClockOff) {
      balancer.round(shards, priority, fit(answers, rightClocks), heardLeaders);
      return;
    }
    Set<String> wanted = isClockOff ? rightClocks : withRoom;
    Set<String> alsoWanted = isClockOff ? withRoom : rightClocks;
    List<Member> candidates = others.stream().filter(o -> wanted.contains(o.name())).toList();
    List<Member> best = candidates.stream().filter(o -> alsoWanted.contains(o.name())).toList();
    handOver(isClockOff ? "clock skew" : "low disk space", led, best, candidates);
  }

  /** Without a placement table, shard 0 stands for all shards. */
  private static Map<Integer, List<Member>> votersByShard(ShardMap shards) {
    Map<Integer, List<Member>> voters = new TreeMap<>();
    voters.put(Placement.HOME_SHARD, shards.members().voters());
    if (shards.hasStoredPlacement()) {
      for (ShardReplica replica : shards.localReplicas()) {
        Membership group = replica.membership().present();
        if (group.contains(shards.self().id()) && !group.voters().isEmpty()) {
          voters.put(replica.shard(), group.voters());
        }
      }
    }
    return voters;
  }

  private static List<Member> polled(ShardMap shards, Map<Integer, List<Member>> voters) {
    Stream<Member> members =
        shards.hasStoredPlacement() && shards.home().isLeader()
            ? shards.members().all().stream()
            : voters.values().stream().flatMap(List::stream);
    return members.distinct().filter(each -> !each.name().equals(shards.self().name())).toList();
  }

  /**
   * Whose clocks form the median: those of shard 0's voters, and this node's if it is a lasting
   * listener.
   */
  private static List<Member> timekeepers(ShardMap shards) {
    Membership members = shards.members();
    return shards.hasStoredPlacement() && !members.isVoter(shards.self())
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
      if (names.contains(name) && state.headLimitBytes() > 0) {
        voters.add(new HeadGauge.Voter(name, state.headLimitBytes(), state.shards().headBytes()));
      }
    });
    return voters;
  }

  /** What a node says about itself is newer than what shard 0's leader has heard. */
  private void noteViews(ShardMap shards, List<Member> polled, Map<String, NodeState> answers) {
    Map<Integer, String> leaders = new HashMap<>();
    Set<String> up = new HashSet<>(heardUp);
    for (Member member : polled) {
      NodeState answer = answers.get(member.name());
      ShardView view = answer == null ? ShardView.NONE : answer.shards();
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

  /** Whether a voter answered the last poll, but does not run the shard. Any thread. */
  boolean lacks(Member voter, int shard) {
    NodeState state = lastAnswers.get(voter.name());
    return state != null && !state.runs(shard);
  }

  /**
   * Asks the members with these ids, except those known to be down, which would time out. Any
   * thread.
   */
  Survey survey(ShardMap shards, Predicate<String> ids)
      throws InterruptedException {
    Map<Member, PeerState> states = peerStates;
    return peers.survey(shards, member -> ids.test(member.id()) && states.get(member) != PeerState.SILENT);
  }

  /** For this node's brief status; empty without a placement table. Any thread. */
  Optional<ShardView> shardView() {
    ShardMap shards = table.current();
    if (!shards.hasStoredPlacement()) {
      return Optional.empty();
    }
    Map<Integer, Long> heads = new TreeMap<>();
    Map<Integer, String> leaders = new TreeMap<>();
    Set<String> up = new TreeSet<>();
    if (shards.home().isLeader()) {
      leaders.putAll(heardLeaders);
      up.addAll(answering());
      up.add(shards.self().name());
    }
    for (ShardReplica replica : shards.localReplicas()) {
      heads.put(replica.shard(), HeadGauge.countedBytes(replica));
      if (replica.isLeader()) {
        leaders.put(replica.shard(), shards.self().id());
      }
    }
    return Optional.of(new ShardView(heads, leaders, up));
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

  /** The other voters with enough disk space and a good clock, with their leader priorities. */
  private static Map<String, Integer> fit(Map<String, NodeState> answers, Set<String> rightClocks) {
    Map<String, Integer> fit = new HashMap<>();
    answers.forEach((name, state) -> {
      if (state.hasRoom() && rightClocks.contains(name)) {
        fit.put(name, state.priority());
      }
    });
    return fit;
  }

  private void handOver(
      String why, List<ShardReplica> led, List<Member> best, List<Member> candidates)
      throws InterruptedException {
    if (candidates.isEmpty() || System.nanoTime() - handedOverNanos < HAND_OVER_PAUSE.toNanos()) {
      return;
    }
    handedOverNanos = System.nanoTime();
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

  /**
   * Names of the other voters that have answered recently, and with a placement table of the
   * listeners too. Any thread.
   */
  public Set<String> answering() {
    Set<String> names = new HashSet<>(heardUp);
    names.addAll(health.answering());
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
    return states;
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

  /** Logs leader changes. Not thread-safe. */
  static final class LeaderLog {

    private final Map<Integer, String> logged = new HashMap<>();

    void update(int shard, @Nullable String leader, long term) {
      String line =
          leader == null
              ? "shard " + shard + " has no known leader"
              : leader + " leads shard " + shard + ", in term " + term;
      if (!line.equals(logged.put(shard, line))) {
        log.info("{}", line);
      }
    }
  }

  /** Tracks which of the other voters answer. Updated by one thread, read by any. */
  static final class PeerHealth {

    /** A peer that is silent for less than this may just be busy. */
    private static final Duration SILENCE_MAX = Duration.ofSeconds(5);

    private final LongSupplier nanoTime;
    private final Map<String, LastAnswer> answers = new ConcurrentHashMap<>();

    /** The voters for whose answer the current poll still waits. */
    private final Set<String> awaited = ConcurrentHashMap.newKeySet();

    /** When a voter last answered, or was first polled. */
    private record LastAnswer(long nanos, boolean missedPoll, boolean isLogged) {}

    PeerHealth(LongSupplier nanoTime) {
      this.nanoTime = nanoTime;
    }

    void pollStarted() {
      awaited.addAll(answers.keySet());
    }

    /** Any thread. */
    void answered(String voter) {
      awaited.remove(voter);
    }

    void update(Set<String> voters, Set<String> answering) {
      long now = nanoTime.getAsLong();
      answers.keySet().retainAll(voters);
      for (String voter : voters) {
        LastAnswer last = answers.getOrDefault(voter, new LastAnswer(now, false, false));
        Duration silence = Duration.ofNanos(now - last.nanos);
        if (answering.contains(voter)) {
          if (last.isLogged) {
            log.info("{} is reachable again after {} s", voter, silence.toSeconds());
          }
          answers.put(voter, new LastAnswer(now, false, false));
        } else {
          boolean isSilent = silence.compareTo(SILENCE_MAX) >= 0;
          if (isSilent && !last.isLogged) {
            log.warn("{} has not answered for {} s", voter, silence.toSeconds());
          }
          answers.put(voter, new LastAnswer(last.nanos, true, isSilent));
        }
      }
      awaited.clear();
    }

    /** Judged when it is asked, since the poll of a frozen voter takes until its timeout. */
    private boolean isSilent(String voter, LastAnswer last) {
      return last.isLogged
          || (last.missedPoll
              && awaited.contains(voter)
              && nanoTime.getAsLong() - last.nanos >= SILENCE_MAX.toNanos());
    }

    Set<String> answering() {
      return answers.entrySet().stream()
          .filter(each -> !isSilent(each.getKey(), each.getValue()))
          .map(Map.Entry::getKey)
          .collect(Collectors.toSet());
    }

    void collect(MetricSink sink) {
      String help = "Whether the other voter has responded to this node in the last few seconds.";
      answers.forEach((voter, last) ->
          sink.gauge(
              "raft_tsdb_member_answers", help, isSilent(voter, last) ? 0 : 1, "member", voter));
    }
  }
}
