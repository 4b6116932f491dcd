package io.rafttsdb.node.cluster.messages;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.node.cluster.identity.CheckedText;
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
import io.rafttsdb.node.text.JsonObject;
import io.rafttsdb.raft.check.ConsistencyReport;
import io.rafttsdb.raft.check.ConsistencyReport.StateHash;
import io.rafttsdb.storage.api.BlockFile;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** What nodes say is understood in both forms, and nothing else is. */
final class PeerMessageTest {

  private static final Ulid ULID = new Ulid(1, 2);
  private static final Digest DIGEST = new Digest(-1, 2, 3, 4);
  private static final ClusterShape SHAPE = new ClusterShape(1000, 3);
  private static final MemberAddress NODE =
      new MemberAddress("node1", new Address("::1", 9090), new Address("h1", 10090));
  private static final ClusterMember MEMBER = new ClusterMember(NODE, "0123456789abcdef");
  private static final ConsistencyReport REPORT =
      new ConsistencyReport(
          17,
          9,
          List.of(
              new StateHash(5, ULID, DIGEST),
              new StateHash(9, new Ulid(-1, -2), new Digest(0, 0, 0, 0))));
  private static final List<BlockFile> FILES =
      List.of(new BlockFile("index", 7), new BlockFile("meta.json", 0));

  private static <T> void assertIsReadAsWritten(PeerMessage<T> kind, T message) throws Exception {
    assertThat(kind.read("application/json", kind.json(message))).isEqualTo(message);
    assertThat(kind.read("text/plain; charset=utf-8", kind.text(message))).isEqualTo(message);
    assertThat(kind.read(null, kind.text(message))).isEqualTo(message);
    assertThatThrownBy(() -> kind.read("application/json", kind.text(message)))
        .isInstanceOf(IOException.class);
    assertThatThrownBy(() -> kind.read(null, kind.json(message))).isInstanceOf(IOException.class);
  }

  @Test
  void messagesRoundTrip() throws Exception {
    UUID cluster = new UUID(3, 4);
    for (Identity identity :
        List.of(
            new Identity.Empty("node1"),
            new Identity.Prepared("node1", "a1", "b2"),
            new Identity.Joined(cluster, "node1", SHAPE, List.of(MEMBER)),
            new Identity.Joined(cluster, "node1", SHAPE, List.of(MEMBER), Identity.Origin.ADDED),
            new Identity.Joined(
                cluster, "node1", SHAPE, List.of(MEMBER), Identity.Origin.FOUNDED, 6),
            new Identity.Removed(cluster, "node1", "a1"))) {
      assertIsReadAsWritten(PeerMessage.IDENTITY, identity);
    }
    assertIsReadAsWritten(PeerMessage.PREPARE, new PrepareRequest("a1", List.of(NODE), SHAPE));
    assertIsReadAsWritten(
        PeerMessage.INVITATION, new Invitation(cluster, SHAPE, NODE, List.of(MEMBER)));
    assertIsReadAsWritten(PeerMessage.CONSISTENCY, REPORT);
    assertIsReadAsWritten(PeerMessage.CONSISTENCY, new ConsistencyReport(-1, -1, List.of()));
    assertIsReadAsWritten(
        PeerMessage.BUILT_BLOCKS, Map.of(ULID, new BlockFacts(DIGEST, 1, 2, 3, 4)));
    assertIsReadAsWritten(PeerMessage.BLOCK_FILES, FILES);
  }

  @Test
  void startHistoriesRoundTrip() throws Exception {
    StartMark start = new StartMark(7, "0123456789abcdef", 3);
    for (StartMessage message :
        List.of(
            new StartMessage("node1-a1", StartHistory.NONE, null),
            new StartMessage("node1-a1", new StartHistory(List.of(start)), start))) {
      assertThat(JsonObject.parse(FoundingJson.of(message).toBytes(), FoundingJson::startMessage))
          .isEqualTo(message);
    }
  }

  @Test
  void theFormatMatchesTheFirstRelease() {
    assertThat(new String(PeerMessage.CONSISTENCY.text(REPORT), UTF_8))
        .startsWith(
            "raft-tsdb check 1\napplied = 17\nsettled = 9\nstate = 5 " + ULID + " " + DIGEST);
    assertThat(
            new String(
                PeerMessage.BUILT_BLOCKS.text(Map.of(ULID, new BlockFacts(DIGEST, 1, 2, 3, 4))),
                UTF_8))
        .isEqualTo(ULID + " " + DIGEST + " 1 2 3 4\n");
    assertThat(new String(PeerMessage.BLOCK_FILES.text(FILES), UTF_8))
        .isEqualTo("7 index\n0 meta.json\n");
  }

  @Test
  void malformedMessagesAreRejected() {
    byte[] report = PeerMessage.CONSISTENCY.text(REPORT);
    for (int i = 0; i < report.length - 1; i++) {
      byte[] damaged = report.clone();
      damaged[i] ^= 1;
      assertRefused(PeerMessage.CONSISTENCY, damaged);
    }
    for (String state : List.of("1", "x 00000000000000000000000001 00", "1 2 3")) {
      assertRefused(
          PeerMessage.CONSISTENCY,
          new CheckedText("check").with("applied", 1).with("state", state).toBytes());
    }
    for (String bad :
        List.of(
            "7", "x index", "7  index", "7 ../index", "-7 index", "7 chunks/1", "7 index more")) {
      assertRefused(PeerMessage.BLOCK_FILES, bad.getBytes(UTF_8));
    }
  }

  private static void assertRefused(PeerMessage<?> kind, byte[] text) {
    assertThatThrownBy(() -> kind.read(null, text)).isInstanceOf(IOException.class);
  }
}
