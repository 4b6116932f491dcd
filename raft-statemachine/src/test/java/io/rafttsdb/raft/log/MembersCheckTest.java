package io.rafttsdb.raft.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.protocol.RaftPeer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MembersCheckTest {
  @TempDir private Path directory;

  @Test
  void membersBeforeAGapAreNeitherTrustedNorFiled() throws IOException {
    MembersCheck check = new MembersCheck(directory, 9, 9);
    check.note(members(1, "a"));
    check.noteGap();
    check.fileCovered();
    assertThat(check.hasMembers()).isFalse();
    assertThat(HardState.members(directory)).isEmpty();

    check.note(members(7, "b"));
    check.fileCovered();
    assertThat(check.hasMembers()).isTrue();
    assertThat(HardState.members(directory)).contains(members(7, "b"));
  }

  @Test
  void aFileThatMissedACommittedChangeDoesNotOutliveTheLog() throws IOException {
    HardState.writeMembers(directory, members(1, "a"));
    MembersCheck check = new MembersCheck(directory, 9, 9);
    check.note(members(3, "a"));
    check.noteGap();
    assertThat(check.hasMembers()).isTrue();

    check.note(members(5, "b"));
    check.noteGap();
    assertThat(check.hasMembers()).isFalse();
  }

  @Test
  void aLogThatTheSnapshotReplacesDoesNotSpeakAgainstTheFile() throws IOException {
    HardState.writeMembers(directory, members(5, "a"));
    MembersCheck check = new MembersCheck(directory, 9, 9);
    check.note(members(5, "b"));
    check.noteReplaced();
    assertThat(check.isFileDamaged()).isFalse();
    assertThat(check.hasMembers()).isTrue();
  }

  private static LogEntryProto members(long index, String voter) {
    return LogEntryProto.newBuilder()
        .setTerm(1)
        .setIndex(index)
        .setConfigurationEntry(
            RaftConfigurationProto.newBuilder()
                .addPeers(RaftPeer.newBuilder().setId(voter).build().getRaftPeerProto()))
        .build();
  }
}
