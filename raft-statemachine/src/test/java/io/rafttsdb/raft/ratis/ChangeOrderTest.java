package io.rafttsdb.raft.ratis;

import static io.rafttsdb.raft.ratis.ChangeOrder.UNLIMITED;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A leads and sends to D. Of the other followers, only B answers. */
class ChangeOrderTest {
  private static final long JOINT = 10;
  private static final long FINAL = 20;

  private long matchOfB = 5;
  private final ChangeOrder order =
      new ChangeOrder(
          RaftPeerId.valueOf("A"),
          RaftPeerId.valueOf("D"),
          id -> id.toString().equals("B") ? matchOfB : -1);

  @ParameterizedTest
  @CsvSource({
    "A, AD, false, false",
    "AD, A, false, false",
    "AB, ABD, true, false", // A and D commit the final entry, even if B has died
    "ABD, AB, true, true",
    "ABC, ABCD, true, true",
    "ABCD, ABC, true, true",
    "ABCE, ABCDE, true, true",
    "ABCD, ABD, false, false",
    "ABD, BD, false, false",
    "AB, ABC, false, false"
  })
  void aChangingMemberWaitsWhereTheCommitNeedsAStayingFollower(
      String before, String after, boolean holdsJoint, boolean holdsFinal) {
    RaftConfiguration joint = voters(JOINT, before, after);
    assertThat(order.limit(joint)).isEqualTo(holdsJoint ? JOINT - 1 : UNLIMITED);
    matchOfB = JOINT + 1;
    assertThat(order.limit(joint)).isEqualTo(holdsJoint ? matchOfB : UNLIMITED);

    RaftConfiguration last = voters(FINAL, "", after);
    assertThat(order.limit(last)).isEqualTo(holdsFinal ? matchOfB : UNLIMITED);
    matchOfB = FINAL;
    assertThat(order.limit(last)).isEqualTo(UNLIMITED);
  }

  @Test
  void aJointEntryWaitsEvenBeforeTheLeaderHasAdoptedIt() {
    LogEntryProto write = LogEntryProto.newBuilder().setIndex(JOINT - 1).build();
    List<LogEntryProto> entries = List.of(write, entry(JOINT, "ABCD", "ABC"));

    assertThat(order.allowed(entries, voters(0, "", "ABCD"))).containsExactly(write);
    assertThat(order.allowed(entries, voters(JOINT, "ABCD", "ABC"))).containsExactly(write);
    matchOfB = JOINT;
    assertThat(order.allowed(entries, voters(JOINT, "ABCD", "ABC"))).isEqualTo(entries);
  }

  private static RaftConfiguration voters(long index, String before, String after) {
    return LogProtoUtils.toRaftConfiguration(entry(index, before, after));
  }

  private static LogEntryProto entry(long index, String before, String after) {
    RaftConfigurationProto.Builder voters = RaftConfigurationProto.newBuilder();
    before.chars().forEach(name -> voters.addOldPeers(peer(name).getRaftPeerProto()));
    after.chars().forEach(name -> voters.addPeers(peer(name).getRaftPeerProto()));
    return LogEntryProto.newBuilder().setIndex(index).setConfigurationEntry(voters).build();
  }

  private static RaftPeer peer(int name) {
    return RaftPeer.newBuilder().setId(Character.toString(name)).build();
  }
}
