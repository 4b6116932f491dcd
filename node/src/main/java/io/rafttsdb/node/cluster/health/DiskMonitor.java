package io.rafttsdb.node.cluster.health;

import io.rafttsdb.node.admission.Ballast;
import io.rafttsdb.node.admission.DiskGauge;
import io.rafttsdb.node.admission.DiskGauge.DiskPlan;
import io.rafttsdb.node.admission.DiskGauge.DiskPlan.DiskReports;
import io.rafttsdb.node.admission.DiskGauge.DiskState;
import io.rafttsdb.node.admission.DiskGauge.FreeSpace;
import io.rafttsdb.node.cluster.messages.NodeState;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.RaftGroupAdmin;
import io.rafttsdb.raft.schedule.LoopFailures;
import io.rafttsdb.raft.schedule.Rounds;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures this node's disk on a thread of its own that nothing else holds up. Each second, on the
 * thread of {@link PeerMonitor}, {@link DiskPlan} decides what to do about it and the peers' disks.
 */
public final class DiskMonitor implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(DiskMonitor.class);

  private static final Duration PAUSE_MIN = Duration.ofMillis(200);
  private static final Duration PAUSE_MAX = Duration.ofSeconds(1);
  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(2);

  /** How fast other programs may fill the disk: 4 GiB a second. */
  private static final long FILL_BYTES_PER_MS = (4L << 30) / 1000;

  /** How long the last answer of a voter counts; afterwards its disk is unknown. */
  static final Duration ANSWER_MAX_AGE = Duration.ofSeconds(10);

  /** Something else may fill all disks at the same time, and then each node is needed. */
  static final int FULL_ROUNDS = 3;

  /** The reserve without the Head; the margin is for whatever else writes to the disk. */
  public record Reserve(long logBytes, long marginBytes) {}

  private record DiskReport(boolean hasRoom, long nanos) {}

  private final FreeSpace freeSpace;
  private final Reserve reserve;
  private final Ballast ballast;
  private final DiskGauge gauge;
  private final Consumer<String> stop;
  private final LongSupplier nanoTime;
  private final Map<String, DiskReport> reports = new HashMap<>(); // of the rounds' thread
  private int fullRounds; // of the rounds' thread
  private final Rounds measuring = new Rounds("disk", this::round);
  private final LongSupplier headBytes;
  private boolean unreadable; // of the measuring thread

  /**
   * It measures nothing until it is started.
   *
   * @param headBytes the size of this node's Heads; negative while there is no cluster
   * @param stop gets the reason why the node should stop, possibly more than once
   */
  public DiskMonitor(
      FreeSpace freeSpace,
      Reserve reserve,
      Ballast ballast,
      DiskGauge gauge,
      LongSupplier headBytes,
      Consumer<String> stop,
      LongSupplier nanoTime) {
    this.freeSpace = freeSpace;
    this.reserve = reserve;
    this.ballast = ballast;
    this.gauge = gauge;
    this.headBytes = headBytes;
    this.stop = stop;
    this.nanoTime = nanoTime;
  }

  /** A sealed Head needs no reserve beside its children, which are about to replace it. */
  public static long headBytesOf(ShardMap shards) {
    return shards.isEmpty()
        ? -1
        : shards.localReplicas().stream()
            .filter(each -> each.storage().seal().isEmpty())
            .mapToLong(each -> each.storage().stats().bytes())
            .sum();
  }

  void start(LoopFailures failures) {
    measure(headBytes.getAsLong()); // before the logs are opened
    measuring.start(failures);
  }

  private Duration round() {
    measure(headBytes.getAsLong());
    return pause(gauge.state().roomBytes());
  }

  /** The next measurement comes before the room above the reserve can be used up. */
  static Duration pause(long roomBytes) {
    return Duration.ofMillis(
        Math.clamp(roomBytes / FILL_BYTES_PER_MS, PAUSE_MIN.toMillis(), PAUSE_MAX.toMillis()));
  }

  /** Measures what is free. An escaping exception would end the periodic task. */
  void measure(long headBytes) {
    long wanted = DiskState.reserve(reserve.logBytes, Math.max(0, headBytes), reserve.marginBytes);
    try {
      DiskState before = gauge.state();
      DiskState now = before.next(freeSpace.bytes(), wanted, freeSpace.files());
      if (now.level() != before.level()) {
        log.warn(
            "disk space is now {}: {} bytes are free, the reserve is {} bytes{}",
            now.level(),
            now.freeBytes(),
            now.reserveBytes(),
            filesInWords(now));
      }
      gauge.measured(now);
      if (headBytes >= 0) { // otherwise nothing may be added to the directory
        ballast.adjust(now);
      } else {
        ballast.releaseIfFull(now); // opening a log may need room
      }
      unreadable = false;
    } catch (IOException | RuntimeException e) {
      if (!unreadable && !measuring.isClosed()) {
        log.warn("checking the free disk space of the data directory failed", e);
      }
      unreadable = true;
    }
  }

  void clearPlan() {
    gauge.decided(DiskPlan.NOTHING);
  }

  DiskState state() {
    return gauge.state();
  }

  /**
   * Stops a full node if all its shards can spare it. {@code reported} is the state that this
   * follower reported before it asked the others.
   */
  void decideAsFollower(
      DiskState reported,
      Map<Integer, List<Member>> votersByShard,
      String self,
      Map<String, NodeState> answers) {
    boolean stops = true;
    for (Map.Entry<Integer, List<Member>> shard : votersByShard.entrySet()) {
      Set<String> withRoom =
          shard.getValue().stream()
              .filter(voter -> isServingWithRoom(voter, shard.getKey(), answers))
              .map(Member::name)
              .collect(Collectors.toSet());
      stops &= DiskPlan.ofFollower(reported, self, namesOf(shard.getValue()), withRoom).stops();
    }
    clearPlan();
    fullRounds = stops ? fullRounds + 1 : 0;
    if (fullRounds >= FULL_ROUNDS) {
      stop.accept(
          "the disk is full: "
              + reported.freeBytes()
              + " bytes are free, with a reserve of "
              + reported.reserveBytes()
              + " bytes"
              + filesInWords(reported)
              + "; the other members continue without this node; free some space and restart it");
    }
  }

  private static String filesInWords(DiskState state) {
    return state.freeFiles() < DiskState.FILES_RESERVE
        ? ", and only " + state.freeFiles() + " inodes are free"
        : "";
  }

  private static boolean isServingWithRoom(
      Member voter, int shard, Map<String, NodeState> answers) {
    NodeState state = answers.get(voter.name());
    return state != null
        && state.hasRoom()
        && state.runs(shard)
        && state.incarnation().equals(voter.incarnation());
  }

  private static Set<String> namesOf(List<Member> voters) {
    return voters.stream().map(Member::name).collect(Collectors.toSet());
  }

  /** A shard that this node leads. Contacts are by {@link Member#id}. */
  record LedShard(
      boolean hasSeries, List<Member> voters, Map<String, RaftGroupAdmin.Contact> contacts) {}

  /**
   * Names the voters that should lead instead. Samples are refused if any of the shards lacks room,
   * since nearly every request has samples for all of them.
   */
  Set<String> decideAsLeader(List<LedShard> led, String self, Map<String, NodeState> answers) {
    DiskPlan refusing = DiskPlan.NOTHING;
    Set<String> successors = new HashSet<>();
    for (LedShard shard : led) {
      DiskPlan plan =
          DiskPlan.ofLeader(
              gauge.state(),
              self,
              namesOf(shard.voters),
              reportsOf(shard.voters, answers, shard.contacts));
      if (shard.hasSeries && refusing.refusal().isEmpty()) {
        refusing = plan;
      }
      successors.addAll(plan.handOverTo());
    }
    gauge.decided(refusing);
    return successors;
  }

  private DiskReports reportsOf(
      List<Member> voters,
      Map<String, NodeState> answers,
      Map<String, RaftGroupAdmin.Contact> contacts) {
    long now = nanoTime.getAsLong();
    answers.forEach((name, state) -> reports.put(name, new DiskReport(state.hasRoom(), now)));
    reports.values().removeIf(report -> now - report.nanos > ANSWER_MAX_AGE.toNanos());
    Set<String> withRoom = new HashSet<>();
    Set<String> withoutRoom = new HashSet<>();
    reports.forEach((name, report) -> (report.hasRoom ? withRoom : withoutRoom).add(name));
    Set<String> absent =
        voters.stream()
            .filter(voter -> {
              RaftGroupAdmin.Contact contact = contacts.get(voter.id());
              return contact != null && contact.silentMs() > ANSWER_MAX_AGE.toMillis();
            })
            .map(Member::name)
            .collect(Collectors.toSet());
    return new DiskReports(withRoom, withoutRoom, absent);
  }

  /** Waits for the last round, which may write to the data directory. */
  @Override
  public void close() {
    measuring.closeWithin(CLOSE_LIMIT);
  }
}
