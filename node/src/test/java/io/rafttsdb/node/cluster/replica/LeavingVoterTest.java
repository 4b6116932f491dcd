package io.rafttsdb.node.cluster.replica;

import static io.rafttsdb.node.NodesInProcess.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.RaftGroupAdmin;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.testing.Slow;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow
class LeavingVoterTest {
  private static final String ON_APPEND = "RaftServerImpl.appendEntries";
  private static final String ON_VOTE = "RaftServerImpl.requestVote";

  @Test
  void aNodeThatLeavesShard0VotesIfTheLeaderDiesMeanwhile(@TempDir Path root) throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(root, 4, "")) {
      nodes.startAll();
      int leader = nodes.leader();
      ShardReplica leaving = nodes.replica((leader + 1) % 4).orElseThrow();
      RaftGroupAdmin admin = nodes.replica(leader).orElseThrow().membership();
      List<Member> staying =
          admin.present().voters().stream().filter(each -> !each.equals(leaving.self())).toList();
      // Without it, the joint entry can't be committed before the leaving voter has it.
      nodes.stop((leader + 2) % 4);
      CodeInjectionForTesting.put(ON_APPEND, (_, _, sent) -> dropIf(hasFinalEntry(sent[1])));
      CodeInjectionForTesting.put(ON_VOTE, (_, _, _) -> dropIf(!leaving.isDismissed()));
      Thread.startVirtualThread(
          new FutureTask<>(() -> {
            admin.change(admin.present(), staying, List.of(), () -> true);
            return true;
          }));
      await().atMost(LIMIT).until(() -> !leaving.membership().present().settled());

      nodes.stop(leader);
      CodeInjectionForTesting.remove(ON_APPEND);
      nodes.start((leader + 2) % 4);

      assertThat(nodes.write((leader + 3) % 4, "m", System.currentTimeMillis(), 1, LIMIT))
          .isInstanceOf(WriteOutcome.Acknowledged.class);
      assertThat(leaving.isDismissed()).as("closed by Ratis before it could vote").isTrue();
    } finally {
      CodeInjectionForTesting.remove(ON_APPEND);
      CodeInjectionForTesting.remove(ON_VOTE);
    }
  }

  private static boolean hasFinalEntry(Object request) {
    return ((AppendEntriesRequestProto) request)
        .getEntriesList().stream()
            .map(LogEntryProto::getConfigurationEntry)
            .anyMatch(voters -> voters.getPeersCount() == 3 && voters.getOldPeersCount() == 0);
  }

  private static boolean dropIf(boolean isDropped) {
    if (isDropped) {
      throw new IllegalStateException("dropped by the test");
    }
    return true;
  }
}
