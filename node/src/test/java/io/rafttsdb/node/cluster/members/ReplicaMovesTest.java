package io.rafttsdb.node.cluster.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.placement.SimulatedCluster;
import io.rafttsdb.node.placement.Survey;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.raft.Member;
import org.junit.jupiter.api.Test;

final class ReplicaMovesTest {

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
      assertThat(ReplicaMoves.unfilled(survey, added).isPresent())
          .as("waits after %d rounds", rounds)
          .isEqualTo(isMoving);
    }
  }
}
