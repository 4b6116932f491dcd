package io.rafttsdb.raft.log;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the known committed entries after a snapshot in a checked log. Segments are opened
 * one at a time: every start and election begins one, so there may be hundreds. Ratis may use the
 * log meanwhile. It never changes a committed entry, but may rename segments that also hold
 * uncommitted ones, so those are opened up front. Not thread-safe.
 */
public final class CommittedEntries implements AutoCloseable {
  private final Deque<SegmentFile> segments = new ArrayDeque<>();
  private final Map<SegmentFile, LogSegmentReader> opened = new HashMap<>();
  private final long lastIndex;
  private final int entryBytesMax;
  private long nextIndex;

  private CommittedEntries(long snapshotIndex, long lastIndex, int entryBytesMax) {
    this.nextIndex = snapshotIndex + 1;
    this.lastIndex = lastIndex;
    this.entryBytesMax = entryBytesMax;
  }

  /**
   * Opens a log.
   *
   * @param directory Ratis's {@code current} directory of the group
   * @param snapshotIndex -1 without one
   */
  public static CommittedEntries open(
      Path directory, long snapshotIndex, CommitMark mark, int entryBytesMax) throws IOException {
    CommittedEntries entries = new CommittedEntries(snapshotIndex, mark.index(), entryBytesMax);
    try {
      for (SegmentFile file : SegmentFile.list(directory)) {
        if (file.startIndex() <= mark.index()
            && (file.isOpen() || file.endIndex() > snapshotIndex)) {
          entries.segments.add(file);
          if (file.isOpen() || file.endIndex() > mark.index()) {
            var _ = entries.reader(file);
          }
        }
      }
      return entries;
    } catch (IOException | RuntimeException | Error e) {
      entries.close();
      throw e;
    }
  }

  private LogSegmentReader reader(SegmentFile file) throws IOException {
    LogSegmentReader reader = opened.get(file);
    if (reader == null) {
      reader = new LogSegmentReader(file, entryBytesMax);
      opened.put(file, reader);
    }
    return reader;
  }

  /** Index of the last committed entry. */
  public long lastIndex() {
    return lastIndex;
  }

  /**
   * The next entry, valid only until the next call; null at the end. No index is skipped or
   * repeated, even if the disk now gives other bytes than it did for the check.
   */
  public @Nullable LogEntryProto next() throws IOException {
    while (!segments.isEmpty()) {
      SegmentFile file = segments.getFirst();
      LogEntryProto entry = reader(file).next();
      if (entry == null) {
        reader(file).close();
        opened.remove(file);
        segments.removeFirst();
      } else if (entry.getIndex() > lastIndex) {
        return null;
      } else if (entry.getIndex() > nextIndex) {
        throw new IOException(
            "expected entry " + nextIndex + ", found " + entry.getIndex() + " in " + file.path());
      } else if (entry.getIndex() == nextIndex) {
        nextIndex++;
        return entry;
      }
    }
    return null;
  }

  @Override
  public void close() throws IOException {
    for (LogSegmentReader each : opened.values()) {
      each.close();
    }
  }
}
