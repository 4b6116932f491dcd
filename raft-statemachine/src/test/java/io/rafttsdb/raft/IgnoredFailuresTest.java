package io.rafttsdb.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.raft.log.CommitMark;
import io.rafttsdb.raft.log.FiledMembers;
import io.rafttsdb.raft.log.HardState;
import io.rafttsdb.raft.log.LogCheck;
import io.rafttsdb.raft.ratis.Elections;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Failed writes that Ratis only logs. A directory in the place of its temporary file makes them
 * fail.
 */
@Slow
class IgnoredFailuresTest {
  @TempDir private Path root;

  @Test
  void aCandidateThatCouldNotStoreItsTermStandsAgain() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 1)) {
      cluster.startAll().awaitReady();
      RaftServer.Division division = cluster.leader().raft().division();
      long term = division.getInfo().getCurrentTerm();
      Path obstacle = Files.createDirectory(cluster.log(0).resolve("raft-meta.tmp"));
      Elections.stepDown(division);
      await()
          .atMost(TestCluster.PATIENCE)
          .until(() -> division.getInfo().getCurrentTerm() > term + 1);
      assertThat(HardState.term(cluster.log(0))).hasValue(term);
      Files.delete(obstacle);
      cluster.write(TestCluster.batch("a", 0, 1));
      assertThat(cluster.failures).isEmpty();
    }
  }

  @Test
  void membersThatRatisCouldNotStoreAreStored() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 1)) {
      cluster.startAll().awaitReady();
      cluster.stop(0);
      Files.delete(cluster.log(0).resolve("raft-meta.conf"));
      Files.createDirectory(cluster.log(0).resolve("raft-meta.conf.tmp"));
      cluster.start(0);
      cluster.write(TestCluster.batch("a", 0, 1));
      assertThat(HardState.members(cluster.log(0))).isPresent();
    }
  }

  @Test
  void theEmptySegmentAfterAFailedTruncationIsDeleted() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 1)) {
      cluster.startAll().awaitReady();
      cluster.write(TestCluster.batch("a", 0, 1));
      long last = cluster.leader().status().appliedIndex();
      cluster.stop(0);
      Path begun =
          Files.writeString(
              cluster.log(0).resolve("log_inprogress_" + last), "RaftLog1" + "\0".repeat(100));
      assertThat(
              LogCheck.judge(
                      cluster.log(0),
                      CommitMark.NONE,
                      TermIndex.valueOf(0, -1),
                      RatisProperties.ENTRY_BYTES_MAX)
                  .repair()
                  .repairs())
          .extracting(LogCheck.Repair::file)
          .containsExactly(begun);
    }
  }

  @Test
  void theEntryOfMembersIsKeptUntilTheyAreStored() throws IOException {
    Path obstacle = Files.createDirectory(root.resolve("raft-meta.new"));
    FiledMembers members = new FiledMembers(root);
    members.changed(
        1,
        5,
        RaftConfigurationProto.newBuilder()
            .addPeers(RaftPeer.newBuilder().setId("a").build().getRaftPeerProto())
            .build());
    assertThat(members.allowsPurge(4)).isTrue();
    assertThat(members.allowsPurge(5)).isFalse();
    Files.delete(obstacle);
    members.ensure();
    assertThat(members.allowsPurge(5)).isTrue();
  }

  @Test
  void aStartFilesTheMembersThatTheSnapshotCovers() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 2)) {
      cluster.startAll().awaitReady();
      int leader = cluster.leaderIndex();
      cluster.stop(1 - leader);
      cluster.stop(leader);
      var members = HardState.members(cluster.log(leader)).orElseThrow();
      Files.write(cluster.log(leader).resolve("raft-meta.conf"), new byte[0]);
      cluster.start(leader);
      assertThat(HardState.members(cluster.log(leader))).contains(members);
    }
  }
}
