package io.rafttsdb.node.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.placement.GroupStep.Obstacle;
import io.rafttsdb.node.placement.GroupView.Copy;
import io.rafttsdb.node.placement.GroupView.State;
import io.rafttsdb.node.shard.NodeReport;
import io.rafttsdb.node.shard.ReplicaReport;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.testing.SeededTest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Nodes are single letters, and a leads. Unless a test says otherwise, all have everything. */
final class GroupGoalTest {
  private static final String BLOCK = "01BLOCK";

  private final Map<String, Copy> copies = new HashMap<>();

  GroupGoalTest() {
    set("abcde", State.CAUGHT_UP, BLOCK);
  }

  private void set(String letters, State state, String... blocks) {
    nodes(letters).forEach(node -> copies.put(node, new Copy(state, Set.of(blocks))));
  }

  private static List<String> nodes(String letters) {
    return letters.chars().mapToObj(Character::toString).toList();
  }

  /** Members are written as voters, a plus, and listeners. */
  private static GroupStep.Change change(String members) {
    String[] parts = (members + "+").split("\\+", -1);
    return new GroupStep.Change(nodes(parts[0]), nodes(parts[1]));
  }

  private GroupView view(String members) {
    return new GroupView(
        1,
        "a",
        change(members).voters(),
        change(members).listeners(),
        List.of(BLOCK),
        Map.copyOf(copies));
  }

  private static GroupGoal goal(String members, String replaced) {
    return new GroupGoal(
        change(members).voters(), change(members).listeners(), nodes(replaced), List.of(), false);
  }

  private GroupStep next(String now, String wanted) {
    return goal(wanted, "").next(view(now));
  }

  private static void assertWaits(GroupStep step, Obstacle obstacle, String reason) {
    assertThat(step)
        .isInstanceOfSatisfying(
            GroupStep.Wait.class,
            wait -> {
              assertThat(wait.reason()).contains(reason);
              assertThat(wait.obstacle()).isEqualTo(obstacle);
            });
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # now, wanted, silent, next
          abc, abd, '', abc+d
          abc+d, abd, '', abcd
          abcd, abd, '', abd
          abc+d, abd, c, ab+d
          ab+d, abd, c, abd
          abcde, abc, b, abce
          abcde, abc, ce, abcd
          a+bc, abc, '', ab+c
          ab+cde, abcde, '', abc+de
          ab+c, ac, '', abc
          abc+de, ade, '', abcd+e
          ab, a, b, a
          a+b, b, '', ab
          abcd, abc+d, '', abc+d
          ab+c, ab, '', ab
          # The download of a new listener holds up no other change, and a silent one is left out.
          abc, ab+d, '', ab
          ab+c, abc+d, '', abc
          abc, abe+d, e, abc+d
          """)
  void oneVoterChangesAtATime(String now, String wanted, String silent, String expected) {
    set(silent, State.SILENT);
    assertThat(next(now, wanted)).isEqualTo(change(expected));
  }

  @Test
  void aSwapOfTwoVotersIsRefused() {
    assertThat(VoterRules.objection(view("abc+d"), goal("abd", "c"), change("abd"))).isPresent();
  }

  @ParameterizedTest
  @CsvSource({
    "a, '', '', is the last voter",
    "ab, b, b, '1 voters, of which 0 answer'",
    "abc, ab, b, '2 voters, of which 1 answers'",
    "abcd, abc, bc, '3 voters, of which 1 answers'",
    "abcde, abde, de, '4 voters, of which 2 answer:'",
    "abcde, abc, cde, '4 voters, of which 2 answer:'"
  })
  void aMajorityOfTheRestMustRunUnlessForced(
      String now, String wanted, String stopped, String reason) {
    set(stopped, State.STARTED);
    assertWaits(next(now, wanted), Obstacle.NO_MAJORITY, reason);
    GroupStep forced =
        new GroupGoal(nodes(wanted), List.of(), List.of(), List.of(), true).next(view(now));
    assertThat(forced instanceof GroupStep.Wait).isEqualTo(wanted.isEmpty());
  }

  @Test
  void aListenerVotesOnlyWithTheLogAndEveryBlock() {
    set("c", State.SILENT);
    set("d", State.BEHIND, BLOCK);
    assertWaits(next("abc+d", "abd"), Obstacle.IN_PROGRESS, "d is catching up");
    set("d", State.CAUGHT_UP);
    assertWaits(next("abc+d", "abd"), Obstacle.IN_PROGRESS, "d has yet to fetch 1 of the 1 blocks");
  }

  @Test
  void votersLeaveOnlyIfAMajorityOfTheRestHasTheLogAndEveryBlock() {
    set("b", State.BEHIND, BLOCK);
    assertWaits(next("abc", "ab"), Obstacle.IN_PROGRESS, "[b] to catch up");
    set("b", State.CAUGHT_UP);
    assertWaits(next("abc", "ab"), Obstacle.IN_PROGRESS, BLOCK);
  }

  @Test
  void aBlockThatNobodyHasPreventsNothing() {
    set("abcde", State.CAUGHT_UP);
    assertThat(next("abc+d", "abd")).isEqualTo(change("abcd"));
    assertThat(next("abcd", "abd")).isEqualTo(change("abd"));
  }

  @Test
  void aLastCopyIsGivenUpOnlyOnRequest() {
    set("abde", State.CAUGHT_UP);
    assertWaits(next("abc", "ab"), Obstacle.IN_PROGRESS, "which only c has");
    set("c", State.BEHIND);
    assertWaits(next("abc", "ab"), Obstacle.IN_PROGRESS, "c to catch up");
    set("c", State.SILENT);
    assertWaits(next("ab+c", "ab"), Obstacle.LAST_COPY, BLOCK);
    assertWaits(goal("abd", "c").next(view("abc+d")), Obstacle.LAST_COPY, BLOCK);
    assertThat(goal("abd", "c").givingUpReplaced().next(view("abc+d"))).isEqualTo(change("ab+d"));
  }

  /** Such a node still answers, but may be switched off at any moment. */
  @Test
  void aCopyOnANodeThatHasLeftTheClusterDoesNotCount() {
    set("abe", State.CAUGHT_UP);
    GroupGoal withoutC = new GroupGoal(nodes("ab"), List.of(), List.of(), nodes("c"), false);
    assertWaits(withoutC.next(view("abc+d")), Obstacle.IN_PROGRESS, "which only d has");
  }

  @Test
  void listenersThatLeaveTogetherDoNotCountOnEachOther() {
    set("abe", State.CAUGHT_UP);
    assertWaits(goal("ab+e", "cd").next(view("ab+cd")), Obstacle.IN_PROGRESS, BLOCK);
  }

  @Test
  void aReplacedMemberNeverSharesItsRoleWithItsSuccessor() {
    assertThat(goal("abd", "c").next(view("abc+d"))).isEqualTo(change("ab+d"));
    assertThat(goal("ab+d", "c").next(view("ab+c"))).isEqualTo(change("ab+d"));
  }

  @Test
  void aLeavingLeaderHandsOver() {
    assertThat(next("abcd", "bcd")).isEqualTo(new GroupStep.HandOver(nodes("bcd")));
  }

  @Test
  void aVoterKeepsItsFilesUntilItsSuccessorVotes() {
    ShardRow row = new ShardRow(1, Piece.WHOLE, nodes("abd"), nodes("abcd"), "");
    assertThat(goal("abd", "").neededHolders(row, view("ab+d"))).isEqualTo(nodes("abcd"));
    assertThat(goal("abd", "").neededHolders(row, view("abd"))).isEqualTo(nodes("abd"));
    assertThat(next("abd", "abd")).isEqualTo(new GroupStep.Rest());
  }

  @Test
  void aVoterThatHasLostItsReplicaLeavesUnlessItsReportIsOlderThanTheRow() {
    copies.remove("c");
    ReplicaReport lost =
        new ReplicaReport(
            1, ReplicaReport.State.LOST, "", "", ReplicaReport.Group.NONE, ReplicaReport.Size.NONE);
    Map<String, NodeReport> reports = Map.of("c", new NodeReport("c", 7, 0, 0, List.of(lost)));
    assertThat(goal("abc", "").next(view("abc").with(reports, 7))).isEqualTo(change("ab"));
    assertThat(goal("abc", "").next(view("abc").with(reports, 8))).isEqualTo(new GroupStep.Rest());
    assertThat(goal("abc", "").next(view("ab").with(reports, 7)))
        .isInstanceOf(GroupStep.Wait.class);
  }

  @SeededTest(5)
  void anyMembersReachAnyOthers(long seed) {
    Random random = new Random(seed);
    for (int i = 0; i < 200; i++) {
      String wanted = anyMembers(random);
      String now = anyMembers(random);
      for (int steps = 0;
          steps < 8 && next(now, wanted) instanceof GroupStep.Change change;
          steps++) {
        now = String.join("", change.voters()) + "+" + String.join("", change.listeners());
      }
      assertThat(now).isEqualTo(wanted);
    }
  }

  private static String anyMembers(Random random) {
    String[] roles = {"a", "", ""};
    nodes("bcde").forEach(node -> roles[random.nextInt(3)] += node);
    return roles[0] + "+" + roles[1];
  }
}
