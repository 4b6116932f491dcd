package io.rafttsdb.jepsen;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RaftLogFilesTest {

  private static final int PREALLOCATED_BYTES = 64;

  @Test
  void aSegmentIsOfferedForDamageOnlyOnceItsRecordIsWhole(@TempDir Path data) throws IOException {
    Path segment = Files.createDirectories(data.resolve("shard-0")).resolve("log_inprogress_7");
    RaftLogFiles files = new RaftLogFiles(data);
    assertThat(files.openSegmentWithWholeRecords()).isEmpty();

    byte[] whole = segmentWithEntry7();
    for (int length = 0; length < whole.length; length++) {
      byte[] written = Arrays.copyOf(whole, length);
      for (byte[] left : List.of(written, Arrays.copyOf(written, PREALLOCATED_BYTES))) {
        Files.write(segment, left);
        assertThat(files.openSegmentWithWholeRecords()).as("%d bytes", length).isEmpty();
        assertThat(files.lastIndex()).isEqualTo(6);
      }
    }

    Files.write(segment, whole);
    assertThat(files.openSegmentWithWholeRecords().orElseThrow().records())
        .extracting(RaftLogFile.LogRecord::index)
        .containsExactly(7L);
  }

  @Test
  void aFlawInAClosedSegmentOrACommittedEntryIsDamage(@TempDir Path data) throws IOException {
    Path shard = Files.createDirectories(data.resolve("shard-0"));
    RaftLogFiles files = new RaftLogFiles(data);
    byte[] flawed = segmentWithEntry7();
    flawed[flawed.length - 1]++;

    Path closed = Files.write(shard.resolve("log_7-7"), flawed);
    assertThatThrownBy(() -> files.readChecked(closed)).hasMessageEndingWith("at entry 7");

    Path open = Files.move(closed, shard.resolve("log_inprogress_7"));
    Files.write(files.commitMarkFile(), commitMark(6));
    assertThat(files.readChecked(open).records()).isEmpty();
    Files.write(files.commitMarkFile(), commitMark(7));
    assertThatThrownBy(() -> files.readChecked(open)).hasMessageEndingWith("at entry 7");
    assertThatThrownBy(files::lastIndex).hasMessageEndingWith("at entry 7");
    assertThatThrownBy(() -> RaftLogFile.open(data)).hasMessageEndingWith("at entry 7");
  }

  private static byte[] commitMark(long index) {
    return ByteBuffer.allocate(24).putLong(16, index).array();
  }

  private static byte[] segmentWithEntry7() {
    byte[] header = "RaftLog1".getBytes(UTF_8);
    byte[] lengthAndEntry = {2, 0x10, 7};
    CRC32C checksum = new CRC32C();
    checksum.update(lengthAndEntry);
    return ByteBuffer.allocate(header.length + lengthAndEntry.length + Integer.BYTES)
        .put(header)
        .put(lengthAndEntry)
        .putInt((int) checksum.getValue())
        .array();
  }
}
