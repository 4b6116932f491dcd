package io.rafttsdb.node.placement;

import static io.rafttsdb.node.placement.SimulatedCluster.id;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.shard.NodeReport;
import io.rafttsdb.node.shard.ReplicaCondition;
import io.rafttsdb.node.shard.ReplicaReport;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Nodes 0 to 2 have shard 1, node 0 leads, and node 3 is spare. Node 2's copy is in question. */
final class CopyHealthTest {
  private static final List<String> VOTERS = List.of(id(0), id(1), id(2));
  private static final ReplicaCondition WELL = lacking(0);

  private final Survey cluster = new SimulatedCluster(1, 4, 1, 3, 3).survey();
  private final Map<String, NodeReport> reports = new HashMap<>();
  private final HealthHistory history = new HealthHistory();
  private long hours;

  CopyHealthTest() {
    IntStream.range(0, 4).forEach(node -> report(node, 100, WELL));
  }

  private static ReplicaCondition lacking(long fetchedBytes, String... blocks) {
    return new ReplicaCondition(90, 0, blocks.length, List.of(blocks), fetchedBytes, false);
  }

  private void report(int node, long applied, ReplicaCondition condition) {
    List<ReplicaReport> replicas =
        node == 3
            ? List.of(replica(0, node, applied, condition))
            : List.of(replica(0, node, 100, WELL), replica(1, node, applied, condition));
    reports.put(id(node), new NodeReport(id(node), 1, 1000, 1000, replicas));
  }

  private static ReplicaReport replica(
      int shard, int node, long applied, ReplicaCondition condition) {
    return new ReplicaReport(
            shard,
            ReplicaReport.State.RUNNING,
            "",
            "",
            new ReplicaReport.Group(node == 0, true, false, applied, VOTERS, true),
            ReplicaReport.Size.NONE)
        .with(condition);
  }

  private void assertAnHourLater(CopyHealth health, int wantedOn) {
    assertThat(CopyHealth.of(cluster.table().rows().getFirst(), reports))
        .containsEntry(id(2), health);
    Survey survey =
        history.survey(
            cluster.table(), cluster.members(), reports, Duration.ofHours(hours++).toNanos());
    assertThat(Planner.next(survey).rows().getFirst().wanted())
        .containsExactly(id(0), id(1), id(wantedOn));
  }

  @Test
  void aCopyIsReplacedOnceItStopsCatchingUp() {
    report(2, 90, WELL);
    assertAnHourLater(CopyHealth.HEALTHY, 2);
    for (int applied = 1; applied < 4; applied++) {
      report(2, applied, WELL);
      assertAnHourLater(CopyHealth.BEHIND, 2);
    }
    report(2, 3, lacking(500));
    assertAnHourLater(CopyHealth.BEHIND, 2);
    assertAnHourLater(CopyHealth.BEHIND, 3);
  }

  @Test
  void aNodeThatOnlyAnswersHttpIsNeitherACopyNorAReceiver() {
    ReplicaCondition cutOff = new ReplicaCondition(90, 60_000, 0, List.of(), 0, false);
    report(2, 100, cutOff);
    report(3, 100, cutOff);
    assertAnHourLater(CopyHealth.CUT_OFF, 2);
    assertAnHourLater(CopyHealth.CUT_OFF, 2);
    report(3, 100, WELL);
    assertAnHourLater(CopyHealth.CUT_OFF, 3);
  }

  @Test
  void progressOnAFullDiskDoesNotCount() {
    ReplicaCondition full = new ReplicaCondition(90, 0, 0, List.of(), 0, true);
    report(2, 95, full);
    assertAnHourLater(CopyHealth.DISK_FULL, 2);
    report(2, 100, full);
    assertAnHourLater(CopyHealth.DISK_FULL, 3);
  }

  @Test
  void onlyBlocksThatCanBeHadAreExpected() {
    IntStream.range(0, 3).forEach(node -> report(node, 100, lacking(0, "x")));
    assertAnHourLater(CopyHealth.HEALTHY, 2);
    report(2, 100, lacking(0, "x", "y"));
    assertAnHourLater(CopyHealth.LACKS_BLOCKS, 2);
    report(2, 100, lacking(500, "x", "y"));
    assertAnHourLater(CopyHealth.LACKS_BLOCKS, 2);
    assertAnHourLater(CopyHealth.LACKS_BLOCKS, 3);
    assertThat(lacking(0, "y").lacksABlockOf(lacking(0, "x"))).isTrue();
  }

  @Test
  void nothingIsHeldAgainstACopyWithoutALeader() {
    reports.remove(id(0));
    report(2, 1, WELL);
    assertAnHourLater(CopyHealth.NO_LEADER, 2);
    assertAnHourLater(CopyHealth.NO_LEADER, 2);
  }

  @Test
  void aDrainedLeaderGivesUpItsVote() {
    Survey drained =
        Survey.of(cluster.table().withDraining(List.of(id(3))), cluster.members(), reports);
    assertThat(Ids.of(HomeVoters.next(drained, id(3)))).isEqualTo(VOTERS);
  }
}
