package io.rafttsdb.raft.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.raft.log.DirectoryRefused.DamagedLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.util.SizeInBytes;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class HardStateTest {
  private static final String VOTE = "node2-0290ded533ec5d18";

  @TempDir private Path group;

  private Path log() {
    return group.resolve("current");
  }

  private Path file() {
    return log().resolve(HardState.FILE_NAME);
  }

  @BeforeEach
  void vote() throws IOException {
    Files.createDirectories(log());
    HardState.write(log(), 57, VOTE);
  }

  private RaftStorage openInRatis() throws IOException {
    RaftStorage storage =
        RaftStorage.newBuilder()
            .setDirectory(group.toFile())
            .setOption(RaftStorage.StartupOption.RECOVER)
            .setStorageFreeSpaceMin(SizeInBytes.ZERO)
            .build();
    storage.initialize();
    return storage;
  }

  private void assertRatisReadsTheVote() throws IOException {
    try (RaftStorage storage = openInRatis()) {
      assertThat(storage.getMetadataFile().getMetadata())
          .isEqualTo(RaftStorageMetadata.valueOf(57, RaftPeerId.valueOf(VOTE)));
    }
  }

  /** The example of docs/format/vote.md, which later versions must read. */
  @Test
  void theFormatStays() throws IOException {
    assertThat(Files.readAllLines(file())).endsWith("crc=8d2a0779", "term=57", "votedFor=" + VOTE);
  }

  @Test
  void ratisIgnoresTheChecksum() throws IOException {
    assertThat(HardState.term(log())).hasValue(57);
    assertRatisReadsTheVote();
  }

  @Test
  void aFileThatRatisHasWrittenOverOursIsAccepted() throws IOException {
    try (RaftStorage storage = openInRatis()) {
      storage.getMetadataFile().persist(RaftStorageMetadata.valueOf(58, RaftPeerId.valueOf("b")));
    }
    assertThat(file()).content().doesNotContain("crc");
    assertThat(HardState.term(log())).hasValue(58);
  }

  @Test
  void noFlippedBitAndNoTruncationGivesRatisAnotherTermOrVote() throws IOException {
    byte[] intact = Files.readAllBytes(file());
    for (int at = 0; at < intact.length; at++) {
      assertNoticedOrHarmless(Arrays.copyOf(intact, at));
      for (int bit = 0; bit < Byte.SIZE; bit++) {
        byte[] flipped = intact.clone();
        flipped[at] ^= (byte) (1 << bit);
        assertNoticedOrHarmless(flipped);
      }
    }
  }

  private void assertNoticedOrHarmless(byte[] damaged) throws IOException {
    Files.write(file(), damaged);
    if (HardState.term(log()).isPresent()) {
      assertRatisReadsTheVote();
    }
  }

  /** A node votes in its group's first election before it has any entry. */
  @Test
  void aDamagedVoteIsRefusedEvenWithoutALog() throws IOException {
    Files.writeString(file(), Files.readString(file()).replace("node2", "node3"));
    assertThatThrownBy(() -> LogCheck.judge(log(), CommitMark.NONE, TermIndex.valueOf(0, -1), 1024))
        .isInstanceOf(DamagedLog.class)
        .hasMessageContaining("term and vote");
  }
}
