package io.rafttsdb.node.cluster.moves;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.cluster.leaders.LeaderBalancer;
import io.rafttsdb.node.cluster.leaders.LeaderBalancer.Move;
import io.rafttsdb.node.cluster.leaders.LeaderBalancer.Seat;
import io.rafttsdb.node.cluster.leaders.LeadershipTransfer;
import io.rafttsdb.node.cluster.members.CatchUpTimeout;
import io.rafttsdb.node.cluster.messages.MembersReport;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** How other shards follow the members of the first one, and how their leaders are spread. */
final class ShardMembersAndLeadersTest {

  private static final Member A = member("a", "1");
  private static final Member B = member("b", "1");
  private static final Member C = member("c", "1");
  private static final Member C_ANEW = member("c", "2");
  private static final Member D = member("d", "1");

  private static Member member(String name, String incarnation) {
    return new Member(name, incarnation, name + ":10090", name + ":9090");
  }

  private static Membership members(List<Member> voters, Member... listeners) {
    return new Membership(7, true, voters, List.of(listeners));
  }

  @Test
  void catchUpMayTakeLongWhileTheNewNodeResponds() throws InterruptedException {
    long[] now = {0};
    AtomicBoolean answers = new AtomicBoolean(true);
    AtomicReference<Membership> home = new AtomicReference<>(members(List.of(A, B), C, D));
    CatchUpTimeout timeout =
        new CatchUpTimeout(
            List.of(C, D),
            each -> requireNonNull(home.get()).contains(each.id()),
            each -> each.equals(C) || answers.get(),
            () -> now[0]);
    for (int i = 0; i < 100; i++) {
      now[0] += CatchUpTimeout.SILENCE_LIMIT.toNanos() - 1;
      assertThat(timeout.keepWaiting()).isTrue();
    }
    answers.set(false);
    now[0] += CatchUpTimeout.SILENCE_LIMIT.toNanos() - 1;
    assertThat(timeout.keepWaiting()).isTrue();
    now[0] += 1;
    assertThat(timeout.keepWaiting()).isFalse();
    answers.set(true);
    assertThat(timeout.keepWaiting()).isTrue();
    home.set(members(List.of(A, B), C));
    assertThat(timeout.keepWaiting()).isFalse();
  }

  @Test
  void aListenerOfAShardIsNotAskedToLeadIt() {
    Membership now = members(List.of(B, C_ANEW), A);
    assertThat(LeadershipTransfer.electable(List.of(A, B, C, C_ANEW), now))
        .containsExactly(B, C_ANEW);
  }

  @Test
  void aNodeIsLeftOutByTheSameEntryOrALaterOne() {
    UUID cluster = UUID.fromString("00000000-0000-0000-0000-000000000001");
    MembersReport report = report(cluster, 7, A, B);
    assertThat(report.leavesOut(C.id(), cluster, 6)).isTrue();
    assertThat(report.leavesOut(C.id(), cluster, 7)).isTrue();
    assertThat(report.leavesOut(C.id(), cluster, Membership.NO_ENTRY)).isTrue();
    assertThat(report.leavesOut(C.id(), cluster, 8)).isFalse();
    assertThat(report.leavesOut(B.id(), cluster, 6)).isFalse();
    assertThat(report.leavesOut(C.id(), new UUID(0, 2), 6)).isFalse();
    assertThat(
            report(cluster, Membership.NO_ENTRY, A, B)
                .leavesOut(C.id(), cluster, Membership.NO_ENTRY))
        .isFalse();
  }

  private static MembersReport report(UUID cluster, long index, Member... members) {
    List<MembersReport.Line> lines =
        Stream.of(members)
            .map(each ->
                new MembersReport.Line(
                    each.name(),
                    each.incarnation(),
                    each.httpAddress(),
                    each.raftAddress(),
                    "voter",
                    false,
                    1L,
                    1L,
                    0L,
                    0L))
            .toList();
    return new MembersReport(cluster.toString(), index, true, "", lines);
  }

  private static List<Move> moves(List<String> leaders, String self, String... fit) {
    Map<String, Integer> equals = new TreeMap<>();
    for (String name : fit) {
      equals.put(name, 1);
    }
    return balance(leaders, self, 1, equals);
  }

  @Test
  void aNodeLeadingTwoMoreShardsThanAnotherTransfersOne() {
    assertThat(moves(List.of("a", "a", "a", "a"), "a", "b", "c"))
        .containsExactly(new Move(3, "b"), new Move(2, "c"));
    assertThat(moves(List.of("a", "a", "b"), "a", "b", "c")).containsExactly(new Move(1, "c"));
    assertThat(moves(List.of("a", "a", "b"), "a", "b")).isEmpty();
    assertThat(moves(List.of("a", "a", "b"), "b", "a", "c")).isEmpty();
    assertThat(moves(List.of("a", "", "a"), "a", "b")).isEmpty();
    assertThat(moves(List.of("a", "a", "a"), "a")).isEmpty();
    assertThat(moves(List.of("a"), "a", "b", "c")).isEmpty(); // of one shard nothing moves
  }

  @Test
  void onlyThoseOfTheHighestPriorityLead() {
    Map<String, Integer> others = Map.of("b", 2, "c", 1);
    assertThat(balance(List.of("a"), "a", 1, others)).containsExactly(new Move(0, "b"));
    assertThat(balance(List.of("a"), "a", 2, others)).isEmpty();
    assertThat(balance(List.of("a"), "a", 3, others)).isEmpty();
    assertThat(balance(List.of("a", "b", "a"), "a", 0, Map.of("b", 2, "c", 2)))
        .containsExactly(new Move(2, "c"), new Move(0, "b"));
  }

  @Test
  void balancingConvergesFromAnyState() {
    Random random = new Random(1);
    List<String> nodes = List.of("a", "b", "c", "d", "e");
    for (int i = 0; i < 500; i++) {
      Map<String, Integer> priorities = new TreeMap<>();
      nodes.forEach(node -> priorities.put(node, random.nextInt(2)));
      List<String> leaders = new ArrayList<>();
      for (int shard = 0; shard < 16; shard++) {
        leaders.add(nodes.get(random.nextInt(nodes.size())));
      }
      int rounds = 0;
      boolean isMoving = true;
      while (isMoving) {
        isMoving = false;
        List<String> seen = List.copyOf(leaders); // by all nodes at the same time
        for (String node : nodes) {
          Map<String, Integer> fit = new TreeMap<>(priorities);
          fit.remove(node);
          int own = priorities.getOrDefault(node, 0);
          for (Move move : balance(seen, node, own, fit)) {
            leaders.set(move.shard(), move.to());
            isMoving = true;
          }
        }
        rounds++;
        assertThat(rounds).isLessThan(30);
      }
      int highest = Collections.max(priorities.values());
      assertThat(leaders).allSatisfy(each -> assertThat(priorities).containsEntry(each, highest));
    }
  }

  @Test
  void leadershipGoesOnlyToTheShardsOwnVoters() {
    List<Seat> seats =
        List.of(
            new Seat(0, "a", List.of("a", "b", "c"), 0),
            new Seat(7, "a", List.of("a", "b"), 1),
            new Seat(9, "a", List.of("a", "c"), 1),
            new Seat(200, "a", List.of(), 1));
    assertThat(LeaderBalancer.plan(seats, "a", 1, Map.of("b", 1, "c", 1, "d", 5)))
        .containsExactly(new Move(9, "c"), new Move(7, "b"));
  }

  /** For shards that every node votes in. */
  private static List<Move> balance(
      List<String> leaders, String self, int own, Map<String, Integer> fit) {
    List<Seat> seats =
        IntStream.range(0, leaders.size())
            .mapToObj(shard -> new Seat(shard, leaders.get(shard), List.copyOf(fit.keySet()), 1))
            .toList();
    return LeaderBalancer.plan(seats, self, own, fit);
  }
}
