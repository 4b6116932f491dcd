package io.rafttsdb.node.cluster.healing;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.cluster.bootstrap.DataDirectory;
import io.rafttsdb.node.cluster.identity.Identity;
import io.rafttsdb.node.cluster.identity.Identity.ClusterMember;
import io.rafttsdb.node.cluster.identity.Identity.ClusterShape;
import io.rafttsdb.node.config.Address;
import io.rafttsdb.node.config.MemberAddress;
import io.rafttsdb.raft.ReplicaConfig;
import io.rafttsdb.raft.log.HardState;
import io.rafttsdb.raft.log.RaftPaths;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which directories may be healed, by the voters that their files name. */
final class OwnerTest {
  private static final UUID CLUSTER = new UUID(1, 2);
  private static final Owner OWNER = new Owner(CLUSTER, "0123456789abcdef");
  private static final String SELF = "node1-" + OWNER.incarnation();
  private static final String OTHER = "node2-fedcba9876543210";
  private static final MemberAddress NODE =
      new MemberAddress("node1", new Address("b1", 9090), new Address("b1", 10090));
  private static final Identity JOINED =
      new Identity.Joined(
          CLUSTER,
          "node1",
          new ClusterShape(7_200_000, 2),
          List.of(new ClusterMember(NODE, OWNER.incarnation())));
  private static final Identity UNREADABLE = new Identity.Vacant(CLUSTER, "node1");

  @TempDir Path directory;

  private void writeVoters(UUID cluster, int shard, String... voters) throws IOException {
    RaftConfigurationProto.Builder members = RaftConfigurationProto.newBuilder();
    for (String voter : voters) {
      members.addPeers(RaftPeerProto.newBuilder().setId(RaftPeerId.valueOf(voter).toByteString()));
    }
    Path log =
        RaftPaths.logDirectory(
            DataDirectory.shard(directory, shard), ReplicaConfig.groupId(cluster, shard));
    HardState.writeMembers(
        Files.createDirectories(log),
        LogEntryProto.newBuilder().setConfigurationEntry(members).build());
  }

  @Test
  void theSoleVoterOfAnyShardIsNotReplaceable() throws IOException {
    writeVoters(CLUSTER, 0, SELF, OTHER);
    assertThat(Owner.ofReplaceable(directory, JOINED, false)).contains(OWNER);

    writeVoters(CLUSTER, 1, SELF);
    assertThat(Owner.ofReplaceable(directory, JOINED, true)).isEmpty();
    assertThat(Owner.ofReplaceable(directory, UNREADABLE, true)).isEmpty();
  }

  @Test
  void withoutAListOfVotersTheNodeMustHaveSeenOthers() throws IOException {
    writeVoters(CLUSTER, 0);
    assertThat(Owner.ofReplaceable(directory, JOINED, false)).isEmpty();
    assertThat(Owner.ofReplaceable(directory, JOINED, true)).contains(OWNER);
  }

  @Test
  void withoutAnIdentityTheIncarnationComesFromAShardInWhichItVotes() throws IOException {
    writeVoters(CLUSTER, 0, OTHER);
    assertThat(Owner.ofReplaceable(directory, UNREADABLE, false)).isEmpty();

    writeVoters(CLUSTER, 1, OTHER, SELF);
    assertThat(Owner.ofReplaceable(directory, UNREADABLE, false)).contains(OWNER);
  }

  @Test
  void aRemovedMemberOrAShardOfAnotherClusterIsNotReplaceable() throws IOException {
    writeVoters(CLUSTER, 0, SELF, OTHER);
    Identity removed = new Identity.Removed(CLUSTER, "node1", OWNER.incarnation());
    assertThat(Owner.ofReplaceable(directory, removed, true)).isEmpty();

    writeVoters(new UUID(3, 4), 1, SELF, OTHER);
    assertThat(Owner.ofReplaceable(directory, JOINED, true)).isEmpty();
  }
}
