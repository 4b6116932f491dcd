package io.rafttsdb.node.cluster.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.admission.Ballast;
import io.rafttsdb.node.admission.DiskGauge;
import io.rafttsdb.node.admission.DiskGauge.DiskState.Level;
import io.rafttsdb.node.cluster.health.DiskMonitor.LedShard;
import io.rafttsdb.node.cluster.messages.NodeState;
import io.rafttsdb.node.cluster.messages.ShardSummary;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.RaftGroupAdmin;
import io.rafttsdb.raft.schedule.LoopFailures;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One node's decisions by what the others say of their disks, or don't. */
final class DiskMonitorTest {

  private static final List<Member> VOTERS = List.of(member("n1"), member("n2"), member("n3"));
  private static final Map<String, NodeState> SILENCE = Map.of();
  private static final long RESERVE = 2 * 100 + 50;

  @TempDir Path directory;
  private long nowNanos = -7;
  private long freeBytes = RESERVE;
  private final DiskGauge gauge = new DiskGauge();
  private final List<String> stops = new ArrayList<>();
  private DiskMonitor monitor;

  @BeforeEach
  void begin() {
    monitor =
        new DiskMonitor(
            () -> freeBytes,
            new DiskMonitor.Reserve(200, 50),
            new Ballast(directory, new Random(1), () -> nowNanos),
            gauge,
            () -> -1,
            stops::add,
            () -> nowNanos);
  }

  @AfterEach
  void close() {
    monitor.close();
  }

  /** A round may write the reserve file, and the directory is unlocked soon after the stop. */
  @Test
  void closingWaitsForTheRoundThatIsRunning() throws Exception {
    Thread test = Thread.currentThread();
    CountDownLatch began = new CountDownLatch(1);
    AtomicBoolean hasEnded = new AtomicBoolean();
    LongSupplier headBytes =
        () -> {
          Thread round = Thread.currentThread();
          if (!round.equals(test)) {
            began.countDown();
            // The round outlasts its interrupt, until the closing thread waits.
            while (!round.isInterrupted() || test.getState() == Thread.State.RUNNABLE) {
              Thread.onSpinWait();
            }
            hasEnded.set(true);
          }
          return -1;
        };
    DiskMonitor running =
        new DiskMonitor(
            () -> freeBytes,
            new DiskMonitor.Reserve(200, 50),
            new Ballast(directory, new Random(1), () -> nowNanos),
            gauge,
            headBytes,
            stops::add,
            () -> nowNanos);
    running.start(new LoopFailures());
    began.await();
    running.close();
    assertThat(hasEnded.get()).isTrue();
  }

  private static Member member(String name) {
    return new Member(name, "of" + name, name + ":1", name + ":2");
  }

  private static Map<String, NodeState> said(boolean hasRoom, String... names) {
    Map<String, NodeState> states = new HashMap<>();
    for (String name : names) {
      states.put(
          name,
          new NodeState(
              "of" + name,
              "follower",
              true,
              false,
              5,
              hasRoom,
              false,
              0,
              0,
              0,
              0,
              Duration.ZERO,
              ShardSummary.NONE));
    }
    return states;
  }

  private static Map<String, RaftGroupAdmin.Contact> heard(long silentMs) {
    return Map.of(
        VOTERS.get(1).id(),
        new RaftGroupAdmin.Contact(5, silentMs),
        VOTERS.get(2).id(),
        new RaftGroupAdmin.Contact(5, silentMs));
  }

  @Test
  void diskSpaceIsCheckedMoreOftenAsItShrinks() {
    assertThat(DiskMonitor.pause(Long.MAX_VALUE)).hasMillis(1000);
    assertThat(DiskMonitor.pause(2L << 30)).hasMillis(500);
    assertThat(DiskMonitor.pause(-1)).hasMillis(200);
  }

  @Test
  void anUnresponsiveMemberIsNotCountedAsFull() {
    monitor.measure(0);
    assertThat(lead(SILENCE, heard(3))).isEmpty();
    assertThat(gauge.refusal()).isEmpty();
  }

  @Test
  void aDiskReportExpiresAfterTenSeconds() {
    monitor.measure(0);
    lead(said(false, "n2", "n3"), heard(3));
    assertThat(gauge.refusal().orElseThrow().reason())
        .startsWith("low disk: less than the reserve is left on n2, n3; 2 of 3 nodes");

    nowNanos += DiskMonitor.ANSWER_MAX_AGE.toNanos();
    lead(SILENCE, heard(3));
    assertThat(gauge.refusal()).isNotEmpty();
    nowNanos++;
    lead(SILENCE, heard(3));
    assertThat(gauge.refusal()).isEmpty();
  }

  @Test
  void anUnreachableMemberDoesNotCompensateForAFullOne() {
    monitor.measure(0);
    Map<String, RaftGroupAdmin.Contact> contacts = new HashMap<>(heard(3));
    contacts.put(VOTERS.get(2).id(), new RaftGroupAdmin.Contact(5, 60_000));
    lead(said(false, "n2"), contacts);
    assertThat(gauge.refusal().orElseThrow().reason())
        .contains("left on n2, and n3 can't be reached");
  }

  @Test
  void aFullFollowerStopsAfterSomeRoundsWhereTheOthersAreEnough() {
    freeBytes = RESERVE / 2 - 1;
    monitor.measure(0);
    assertThat(monitor.state().level()).isEqualTo(Level.FULL);
    for (int round = 1; round < DiskMonitor.FULL_ROUNDS; round++) {
      monitor.decideAsFollower(monitor.state(), Map.of(0, VOTERS), "n1", said(true, "n2", "n3"));
    }
    monitor.decideAsFollower(monitor.state(), Map.of(0, VOTERS), "n1", said(true, "n2"));
    for (int round = 1; round < DiskMonitor.FULL_ROUNDS; round++) {
      monitor.decideAsFollower(monitor.state(), Map.of(0, VOTERS), "n1", said(true, "n2", "n3"));
    }
    assertThat(stops).isEmpty();
    monitor.decideAsFollower(monitor.state(), Map.of(0, VOTERS), "n1", said(true, "n2", "n3"));
    assertThat(stops).singleElement().asString().startsWith("the disk is full: 124 bytes are free");
  }

  @Test
  void aFullFollowerStaysWhileOneOfItsShardsNeedsIt() {
    freeBytes = 0;
    monitor.measure(0);
    Map<Integer, List<Member>> shards =
        Map.of(0, VOTERS, 9, List.of(member("n1"), member("n2"), member("n4")));
    for (int round = 0; round < DiskMonitor.FULL_ROUNDS; round++) {
      monitor.decideAsFollower(monitor.state(), shards, "n1", said(true, "n2", "n3"));
    }
    assertThat(stops).isEmpty();
  }

  @Test
  void onlyTheVotersOfShardsWithSeriesDecideAboutSamples() {
    monitor.measure(0);
    List<LedShard> led =
        List.of(
            new LedShard(false, VOTERS, Map.of()),
            new LedShard(true, List.of(member("n1"), member("n2"), member("n4")), Map.of()));
    monitor.decideAsLeader(led, "n1", said(false, "n2", "n3"));
    assertThat(gauge.refusal()).isEmpty();
    monitor.decideAsLeader(led, "n1", said(false, "n4"));
    assertThat(gauge.refusal().orElseThrow().reason()).contains("left on n2, n4;");
  }

  private Set<String> lead(
      Map<String, NodeState> answers, Map<String, RaftGroupAdmin.Contact> contacts) {
    return monitor.decideAsLeader(List.of(new LedShard(true, VOTERS, contacts)), "n1", answers);
  }

  @Test
  void aStartOnAFullDiskDeletesTheBallast() throws IOException {
    Path ballast = Files.createFile(directory.resolve(Ballast.NAME));
    freeBytes = 0;
    monitor.measure(-1);
    assertThat(ballast).doesNotExist();
  }
}
