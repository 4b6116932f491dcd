package io.rafttsdb.jepsen;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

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
      }
    }

    Files.write(segment, whole);
    assertThat(files.openSegmentWithWholeRecords().orElseThrow().records())
        .extracting(RaftLogFile.LogRecord::index)
        .containsExactly(7L);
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
