package io.rafttsdb.raft.log;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.UnixOperatingSystemMXBean;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class CommittedEntriesTest {

  private static final int ENTRY_BYTES_MAX = 1 << 20;

  @TempDir private Path log;

  private static void write(Path segment, long first, long last) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    bytes.writeBytes("RaftLog1".getBytes(US_ASCII));
    for (long index = first; index <= last; index++) {
      ByteArrayOutputStream record = new ByteArrayOutputStream();
      LogEntryProto.newBuilder().setTerm(1).setIndex(index).build().writeDelimitedTo(record);
      CRC32C crc = new CRC32C();
      crc.update(record.toByteArray());
      record.writeTo(bytes);
      new DataOutputStream(bytes).writeInt((int) crc.getValue());
    }
    Files.write(segment, bytes.toByteArray());
  }

  private static List<Long> rest(CommittedEntries entries) throws IOException {
    List<Long> indexes = new ArrayList<>();
    for (@Nullable LogEntryProto next = entries.next(); next != null; next = entries.next()) {
      indexes.add(next.getIndex());
    }
    return indexes;
  }

  private static long openFiles() {
    return ((UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean())
        .getOpenFileDescriptorCount();
  }

  /** Each start and each election begins a segment: a node that fails again and again has many. */
  @Test
  void manySegmentsTakeNoMoreThanAFew() throws Exception {
    int count = 500;
    for (int i = 0; i < count; i++) {
      write(log.resolve("log_" + i + "-" + i), i, i);
    }
    long before = openFiles();
    try (CommittedEntries entries =
        CommittedEntries.open(log, 9, new CommitMark(1, count - 1), ENTRY_BYTES_MAX)) {
      assertThat(openFiles() - before).isLessThan(50);
      List<Long> indexes = rest(entries);
      assertThat(indexes).hasSize(count - 10).startsWith(10L).endsWith(count - 1L).isSorted();
      assertThat(openFiles() - before).isLessThan(50);
    }
  }

  /** Ratis closes the open segment, and cuts off what was never committed, while this reads. */
  @Test
  void aSegmentRenamedByRatisIsStillRead() throws Exception {
    write(log.resolve("log_0-4"), 0, 4);
    write(log.resolve("log_5-9"), 5, 9);
    write(log.resolve("log_inprogress_10"), 10, 12);
    try (CommittedEntries all =
            CommittedEntries.open(log, -1, new CommitMark(1, 11), ENTRY_BYTES_MAX);
        CommittedEntries some =
            CommittedEntries.open(log, -1, new CommitMark(1, 7), ENTRY_BYTES_MAX)) {
      Files.move(log.resolve("log_inprogress_10"), log.resolve("log_10-12"));
      assertThat(rest(all)).containsExactly(0L, 1L, 2L, 3L, 4L, 5L, 6L, 7L, 8L, 9L, 10L, 11L);
      Files.move(log.resolve("log_5-9"), log.resolve("log_5-7"));
      assertThat(rest(some)).containsExactly(0L, 1L, 2L, 3L, 4L, 5L, 6L, 7L);
    }
  }

  /** A failing disk gives other bytes than it gave when the log was checked. */
  @Test
  void readingStopsAtAnUnreadableEntry() throws Exception {
    write(log.resolve("log_0-4"), 0, 2);
    write(log.resolve("log_inprogress_5"), 5, 7);
    try (CommittedEntries entries =
        CommittedEntries.open(log, 1, new CommitMark(1, 7), ENTRY_BYTES_MAX)) {
      assertThat(entries.next()).extracting(LogEntryProto::getIndex).isEqualTo(2L);
      assertThatThrownBy(entries::next)
          .isInstanceOf(IOException.class)
          .hasMessageContainingAll("expected entry 3", "found 5", "log_inprogress_5");
    }
  }

  @Test
  void anEntryInTwoSegmentsIsReturnedOnce() throws Exception {
    write(log.resolve("log_0-4"), 0, 4);
    write(log.resolve("log_inprogress_3"), 3, 6);
    try (CommittedEntries entries =
        CommittedEntries.open(log, 1, new CommitMark(1, 6), ENTRY_BYTES_MAX)) {
      assertThat(rest(entries)).containsExactly(2L, 3L, 4L, 5L, 6L);
    }
  }
}
