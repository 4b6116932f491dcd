package io.rafttsdb.node.cluster.messages;

import static io.rafttsdb.node.ReleasedMessages.assertMessage;
import static io.rafttsdb.node.ReleasedMessages.assertRecord;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.ReleasedMessages;
import io.rafttsdb.node.cluster.identity.Identity;
import io.rafttsdb.node.cluster.identity.Identity.ClusterMember;
import io.rafttsdb.node.cluster.identity.Identity.ClusterShape;
import io.rafttsdb.node.cluster.identity.StartHistory;
import io.rafttsdb.node.cluster.identity.StartHistory.StartMark;
import io.rafttsdb.node.cluster.identity.StartHistory.StartMessage;
import io.rafttsdb.node.cluster.messages.BootstrapPeers.Invitation;
import io.rafttsdb.node.cluster.messages.BootstrapPeers.PrepareRequest;
import io.rafttsdb.node.config.Address;
import io.rafttsdb.node.config.MemberAddress;
import io.rafttsdb.node.config.ShardCounts;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.raft.check.ConsistencyReport;
import io.rafttsdb.raft.check.ConsistencyReport.StateHash;
import io.rafttsdb.raft.check.DigestReport;
import io.rafttsdb.storage.api.BlockFile;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** The released messages by which nodes form a cluster, watch each other and compare replicas. */
final class ReleasedClusterMessagesTest {

  private static final UUID CLUSTER = new UUID(3, 4);
  private static final Ulid ULID = new Ulid(1, 2);
  private static final Digest DIGEST = new Digest(-1, 2, 3, 4);
  private static final String LIFE = "0123456789abcdef";
  private static final ClusterShape ON_ALL = new ClusterShape(7_200_000, 2);
  private static final ClusterShape PLACED = new ClusterShape(7_200_000, new ShardCounts(6, 3));
  private static final MemberAddress NODE =
      new MemberAddress("node1", new Address("::1", 9090), new Address("h1", 10090));
  private static final List<ClusterMember> MEMBERS = List.of(new ClusterMember(NODE, LIFE));

  @Test
  void identities() throws IOException {
    assertIdentity("empty", new Identity.Empty("node1"));
    assertIdentity("prepared", new Identity.Prepared("node1", "a1", "b2"));
    assertIdentity(
        "founded",
        new Identity.Joined(CLUSTER, "node1", PLACED, MEMBERS, Identity.Origin.FOUNDED, 11));
    assertIdentity(
        "added", new Identity.Joined(CLUSTER, "node1", ON_ALL, MEMBERS, Identity.Origin.ADDED));
    assertIdentity("vacant", new Identity.Vacant(CLUSTER, "node1"));
    assertIdentity("removed", new Identity.Removed(CLUSTER, "node1", "a1"));
  }

  private static void assertIdentity(String name, Identity identity) throws IOException {
    assertMessage(
        "cluster/identity-" + name + ".json",
        identity,
        JsonRecords::toBytes,
        json -> JsonRecords.read(json, Identity.class));
  }

  @Test
  void foundingAndJoining() throws IOException {
    for (ClusterShape shape : List.of(ON_ALL, PLACED)) {
      String suffix = shape.equals(PLACED) ? "-placed" : "";
      assertRecord(
          "cluster/prepare" + suffix + ".json", new PrepareRequest("a1", List.of(NODE), shape));
      assertRecord(
          "cluster/invitation" + suffix + ".json", new Invitation(CLUSTER, shape, NODE, MEMBERS));
    }
  }

  @Test
  void starts() throws IOException {
    StartHistory history = new StartHistory(List.of(new StartMark(7, LIFE, 3)));
    StartMark remembered = new StartMark(5, "fedcba9876543210", 2);
    assertRecord("cluster/starts.json", new StartMessage("node1-" + LIFE, history, remembered));
    assertRecord("cluster/starts-first.json", new StartMessage("node1-" + LIFE, history, null));
  }

  @Test
  void statesAndBlocks() throws IOException {
    ConsistencyReport check = new ConsistencyReport(17, 9, List.of(new StateHash(5, ULID, DIGEST)));
    var _ = ReleasedMessages.assertWritten("cluster/check.txt", CheckAnswer.of(check).toText());
    assertMessage(
        "cluster/check.json",
        check,
        report -> JsonRecords.toBytes(CheckAnswer.of(report)),
        json -> JsonRecords.read(json, CheckAnswer.class).report());
    assertMessage(
        "cluster/built-blocks.json",
        Map.of(ULID, new BlockFacts(DIGEST, 1, 2, 3, 4)),
        built -> JsonRecords.toBytes(BuiltBlocks.of(built)),
        json -> JsonRecords.read(json, BuiltBlocks.class).byUlid());
    assertRecord(
        "cluster/block-files.json",
        new BlockListing(List.of(new BlockFile("index", 7), new BlockFile("meta.json", 9))));
  }

  @Test
  void briefStatusAndBlocks() throws IOException {
    assertRecord(
        "cluster/status-stopping.json",
        new BriefStatus(LIFE, "leader", 17L, false, true, 3, "ok", "ok", 8192, 99L, null));
    assertRecord(
        "cluster/held-blocks.json",
        new HeldBlocks(
            List.of(ULID.toString(), new Ulid(3, 4).toString()), List.of(ULID.toString())));
  }

  @Test
  void members() throws IOException {
    List<MembersReport.Line> lines =
        List.of(
            new MembersReport.Line(
                "node1", LIFE, "h1:9090", "h1:10090", "voter", true, 9L, 7L, 2L, 30L),
            new MembersReport.Line(
                "node2", LIFE, "h2:9090", "h2:10090", "listener", false, null, null, null, null));
    assertRecord(
        "cluster/members.json",
        new MembersReport(CLUSTER.toString(), 5, true, "adding node2", lines));
  }

  /** Only a running node writes a digest: ReleasedExchangesTest checks that side. */
  @Test
  void statusAndDigestAreRead() throws IOException {
    ShardSummary view =
        new ShardSummary(Map.of(1, 4096L), Map.of(1, "node2-" + LIFE), Set.of("node2"));
    assertRecord("cluster/shard-view.json", view);
    assertRecord(
        "cluster/status.json",
        new BriefStatus(LIFE, "follower", 17L, false, false, 3, "low", "fit", 8192, 99L, view));
    byte[] status = ReleasedMessages.read("cluster/status.json");
    assertThat(NodeState.of(PeerRoutes.STATUS.answerFormat().reader().read(status), 0, 0))
        .isEqualTo(
            new NodeState(
                LIFE,
                "follower",
                false,
                false,
                17,
                false,
                false,
                8192,
                3,
                99,
                0,
                Duration.ZERO,
                view));
    assertThat(digest("digest.json")).isEqualTo(new DigestReport(17, OptionalLong.of(-5), true));
    assertThat(digest("digest-unknown.json"))
        .isEqualTo(new DigestReport(17, OptionalLong.empty(), false));
  }

  private static DigestReport digest(String file) throws IOException {
    return JsonRecords.read(ReleasedMessages.read("cluster/" + file), DigestAnswer.class).report();
  }
}
