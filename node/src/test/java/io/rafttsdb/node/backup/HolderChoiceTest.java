package io.rafttsdb.node.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.backup.HolderChoice.Chosen;
import io.rafttsdb.node.shard.NodeReport;
import io.rafttsdb.node.shard.ReplicaReport;
import io.rafttsdb.node.shard.ReplicaReport.Group;
import io.rafttsdb.node.shard.ReplicaReport.Size;
import io.rafttsdb.node.shard.ReplicaReport.State;
import io.rafttsdb.raft.Member;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class HolderChoiceTest {

  private final Member down = member("down");
  private final Member receiver = member("receiver");
  private final Member voter = member("voter");
  private final HolderChoice choice =
      new HolderChoice(
          Map.of(
              receiver.id(), report(receiver, replica(1, receiver), replica(2, voter)),
              voter.id(), report(voter, replica(1, voter), replica(2, voter))));

  private static Member member(String name) {
    return new Member(name, "0123456789abcdef", "127.0.0.1:1", "127.0.0.1:2");
  }

  private static NodeReport report(Member node, ReplicaReport... replicas) {
    return new NodeReport(node.id(), 1, 0, 0, List.of(replicas));
  }

  private static ReplicaReport replica(int shard, Member votedBy) {
    Group group = new Group(false, true, false, 1, List.of(votedBy.id()), true);
    return new ReplicaReport(shard, State.RUNNING, "", "", group, Size.NONE);
  }

  @Test
  void theNodeThatVotesInMostShardsIsChosen() {
    assertThat(choice.among(List.of(down, receiver, voter), List.of(1, 2)))
        .contains(new Chosen(voter, List.of(1, 2)));
  }

  @Test
  void aNodeThatIsReceivingOneShardStillWorksForItsOthers() {
    assertThat(choice.among(List.of(down, receiver), List.of(1, 2)))
        .contains(new Chosen(receiver, List.of(1)));
  }

  @Test
  void aSilentNodeIsTheLastResort() {
    assertThat(choice.among(List.of(down), List.of(1, 2))).contains(new Chosen(down, List.of(1)));
    assertThat(choice.among(List.of(), List.of(1, 2))).isEmpty();
  }
}
