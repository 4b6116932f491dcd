package io.rafttsdb.node.cluster.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.placement.SimulatedCluster;
import io.rafttsdb.node.placement.Survey;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.raft.Member;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ReplicaMovesTest {

  @Test
  void shardsThatCanNotBePlannedAreNamedAndNotAwaited() {
    SimulatedCluster cluster = new SimulatedCluster(1, 3, 2, 3);
    boolean _ = cluster.round(1);
    Member added = cluster.addNode();
    Survey healthy = cluster.survey();
    assertThat(ReplicaMoves.putOff(healthy, added)).isEmpty();

    var reports = new HashMap<>(healthy.reports());
    reports.remove(healthy.table().rows().getFirst().wanted().getLast());
    Survey oneSilent = new Survey(healthy.table(), healthy.members(), reports, Map.of());
    cluster.elect();
    for (Survey survey : List.of(oneSilent, cluster.survey())) {
      assertThat(ReplicaMoves.unfilled(survey, added, _ -> true)).isEmpty();
      assertThat(ReplicaMoves.putOff(survey, added)).contains("shards [1, 2]");
    }
  }

  @Test
  void anElectionAtAnyStepOfAMoveDoesNotEndTheWaitForIt() {
    boolean isMoving = true;
    for (int rounds = 1; isMoving; rounds++) {
      assertThat(rounds).as("rounds of one move").isLessThan(100);
      SimulatedCluster cluster = new SimulatedCluster(1, 3, 2, 3);
      Member added = cluster.addNode();
      for (int round = 0; round < rounds; round++) {
        boolean _ = cluster.round(1);
      }
      cluster.elect();
      Survey survey = cluster.survey();
      ShardRow row =
          survey.table().rows().stream()
              .filter(each -> each.wanted().contains(added.id()))
              .findFirst()
              .orElseThrow();
      isMoving = row.holders().size() > 3;
      assertThat(ReplicaMoves.unfilled(survey, added, _ -> true).isPresent())
          .as("waits after %d rounds", rounds)
          .isEqualTo(isMoving);
    }
  }
}
