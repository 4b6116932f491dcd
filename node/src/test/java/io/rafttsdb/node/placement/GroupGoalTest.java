package io.rafttsdb.node.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.shard.NodeReport;
import io.rafttsdb.node.shard.ReplicaReport;
import io.rafttsdb.node.shard.ReplicaReport.State;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.storage.api.Piece;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Nodes are single letters. Unless a test says otherwise, all run and have everything. */
final class GroupViewTest {
  private static final long REVISION = 7;
  private static final long COMMIT = 100;

  private final Map<String, NodeReport> reports = new HashMap<>();

  GroupViewTest() {
    nodes("abcde").forEach(node -> report(node, REVISION, State.RUNNING, COMMIT, 0));
  }

  private void report(String node, long revision, State state, long applied, long missingBlocks) {
    ReplicaReport replica =
        new ReplicaReport(
            1,
            state,
            "",
            "",
            new ReplicaReport.Group(false, true, false, applied, List.of(), true),
            new ReplicaReport.Size(0, 0, 0, 0, 0, missingBlocks));
    reports.put(node, new NodeReport(node, revision, 0, 0, List.of(replica)));
  }

  private static List<String> nodes(String letters) {
    return letters.chars().mapToObj(Character::toString).toList();
  }

  /** The step of the leader a. */
  private GroupStep next(String wanted, String holders, String voters, String listeners) {
    ShardRow row = new ShardRow(1, Piece.WHOLE, nodes(wanted), nodes(holders), "");
    return new GroupView(row, REVISION, "a", nodes(voters), nodes(listeners), COMMIT, reports)
        .next();
  }

  private static GroupStep change(String voters, String listeners) {
    return new GroupStep.Change(nodes(voters), nodes(listeners));
  }

  @Test
  void aMoveAddsAListenerSwapsItInAndThenReleasesTheOldNode() {
    assertThat(next("abd", "abcd", "abc", "")).isEqualTo(change("abc", "d"));
    assertThat(next("abd", "abcd", "abc", "d")).isEqualTo(change("abcd", ""));
    assertThat(next("abd", "abcd", "abcd", "")).isEqualTo(change("abd", ""));
    assertThat(next("abd", "abcd", "abd", "")).isEqualTo(new GroupStep.Shrink(nodes("abd")));
    assertThat(next("abd", "abd", "abd", "")).isEqualTo(new GroupStep.Rest());
  }

  @Test
  void aReportFromBeforeTheRowIsIgnored() {
    report("d", REVISION - 1, State.RUNNING, COMMIT, 0);
    report("b", REVISION - 1, State.LOST, -1, 0);
    assertThat(next("abd", "abcd", "abc", "")).isInstanceOf(GroupStep.Wait.class);
  }

  @Test
  void aListenerVotesOnlyWithTheLogAndEveryBlock() {
    report("d", REVISION, State.RUNNING, COMMIT - 1, 0);
    assertThat(next("abd", "abcd", "abc", "d")).isInstanceOf(GroupStep.Wait.class);
    report("d", REVISION, State.RUNNING, COMMIT, 1);
    assertThat(next("abd", "abcd", "abc", "d")).isInstanceOf(GroupStep.Wait.class);
  }

  @Test
  void votersLeaveOnlyIfAMajorityOfTheRestHasEveryBlock() {
    reports.remove("b");
    assertThat(next("abc", "abcde", "abcde", "")).isEqualTo(change("abce", ""));
    report("c", REVISION, State.RUNNING, COMMIT, 1);
    assertThat(next("abc", "abcde", "abcde", "")).isInstanceOf(GroupStep.Wait.class);
  }

  @Test
  void aDeadVoterLeavesJustBeforeThePromotionButKeepsItsFilesUntilAfterIt() {
    reports.remove("c");
    assertThat(next("abd", "abcd", "abc", "d")).isEqualTo(change("ab", "d"));
    assertThat(next("abd", "abcd", "ab", "d")).isEqualTo(change("abd", ""));
    assertThat(next("abd", "abcd", "abd", "")).isEqualTo(new GroupStep.Shrink(nodes("abd")));
  }

  @Test
  void aVoterThatIsDownLeavesBeforeOneThatIsOnlyBehind() {
    reports.remove("c");
    reports.remove("e");
    report("d", REVISION, State.RUNNING, COMMIT - 1, 0);
    assertThat(next("abc", "abcde", "abcde", "")).isEqualTo(change("abcd", ""));
    report("d", REVISION - 1, State.RUNNING, COMMIT, 0);
    assertThat(next("abc", "abcde", "abcde", "")).isEqualTo(change("abcd", ""));
  }

  @Test
  void neitherOfTwoSilentVotersLeavesWhileTheMajorityDependsOnOne() {
    nodes("cde").forEach(reports::remove);
    assertThat(next("abc", "abcde", "abcde", "")).isInstanceOf(GroupStep.Wait.class);
    report("d", REVISION, State.RUNNING, COMMIT, 0);
    assertThat(next("abc", "abcde", "abcde", "")).isEqualTo(change("abcd", ""));
  }

  @Test
  void aReplicaThatIsStartingDoesNotCountTowardsTheMajority() {
    nodes("cd").forEach(reports::remove);
    report("e", REVISION, State.STARTING, -1, 0);
    assertThat(next("abc", "abcde", "abcde", "")).isInstanceOf(GroupStep.Wait.class);
  }

  @Test
  void aLeavingLeaderHandsOverFirst() {
    assertThat(next("bcd", "abcd", "abc", "d")).isEqualTo(new GroupStep.HandOver(nodes("bc")));
    assertThat(next("b", "ab", "a", "b")).isEqualTo(change("ab", ""));
  }

  @Test
  void aChangeAddsOrRemovesOneVoter() {
    assertThat(next("abc", "abc", "a", "bc")).isEqualTo(change("ab", "c"));
    assertThat(next("abcde", "abcde", "ab", "cde")).isEqualTo(change("abc", "de"));
    assertThat(next("ac", "abc", "ab", "c")).isEqualTo(change("abc", ""));
    assertThat(next("ade", "abcde", "abc", "de")).isEqualTo(change("abcd", "e"));
    assertThat(next("a", "ab", "ab", "")).isEqualTo(change("a", ""));
    reports.remove("e");
    assertThat(next("abc", "abcde", "abcde", "")).isEqualTo(change("abcd", ""));
  }

  @Test
  void aLostVoterLeavesTheGroupButStaysAHolder() {
    report("c", REVISION, State.LOST, -1, 0);
    assertThat(next("abc", "abc", "abc", "")).isEqualTo(change("ab", ""));
    assertThat(next("abc", "abc", "ab", "")).isInstanceOf(GroupStep.Wait.class);
    report("b", REVISION, State.LOST, -1, 0);
    assertThat(next("abc", "abc", "abc", ""))
        .as("a lost majority")
        .isInstanceOf(GroupStep.Wait.class);
  }

  @Test
  void aMoveCancelledAfterTheSwapKeepsTheReceiverUntilItIsSwappedBack() {
    assertThat(next("abc", "abcd", "abd", "")).isEqualTo(change("abd", "c"));
    reports.remove("c");
    assertThat(next("abc", "abcd", "abd", "")).isInstanceOf(GroupStep.Wait.class);
  }
}
