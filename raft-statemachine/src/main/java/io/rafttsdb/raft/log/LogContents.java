package io.rafttsdb.raft.log;

import io.rafttsdb.raft.log.LogContents.Flaw;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;

/**
 * How far the log of a group can be read beyond a snapshot.
 *
 * @param lastIndex of the last valid entry; the snapshot's where the log has none beyond it
 * @param lastTerm of that entry
 * @param flaw where it breaks off; null where the records just end
 */
public record LogContents(long lastIndex, long lastTerm, @Nullable Flaw flaw) {

  /**
   * The first unreadable spot in a log.
   *
   * @param file the damaged segment, or the one after a gap
   * @param offset length of the file's valid prefix
   */
  public record Flaw(Path file, long offset, long index) {}

  /**
   * Reads a log from the entry after a snapshot on.
   *
   * @param directory Ratis's {@code current} directory of the group
   * @param snapshotTerm 0 without one
   * @param snapshotIndex -1 without one
   */
  public static LogContents read(
      Path directory, long snapshotTerm, long snapshotIndex, int entryBytesMax) throws IOException {
    LogContents read = new LogContents(snapshotIndex, snapshotTerm, null);
    List<SegmentFile> segments = SegmentFile.list(directory);
    for (int i = 0; i < segments.size() && read.flaw == null; i++) {
      SegmentFile segment = segments.get(i);
      if (segment.isOpen() || segment.endIndex() > snapshotIndex) {
        read = read.with(segment, i == segments.size() - 1, entryBytesMax);
      }
    }
    return read;
  }

  private LogContents with(SegmentFile segment, boolean isLast, int entryBytesMax)
      throws IOException {
    if (segment.startIndex() > lastIndex + 1) {
      Flaw gap = new Flaw(segment.path(), 0, lastIndex + 1);
      return new LogContents(lastIndex, lastTerm, gap);
    }
    try (LogSegmentReader reader = new LogSegmentReader(segment, entryBytesMax)) {
      long index = lastIndex;
      long term = lastTerm;
      for (LogEntryProto entry = reader.next(); entry != null; entry = reader.next()) {
        if (entry.getIndex() > index) {
          index = entry.getIndex();
          term = entry.getTerm();
        }
      }
      if (reader.flaw() == null && (isLast || !segment.isOpen())) {
        return new LogContents(index, term, null);
      }
      Flaw found = new Flaw(segment.path(), reader.soundBytes(), reader.lastIndex() + 1);
      return new LogContents(index, term, found);
    }
  }

  /** Truncates the log at its first bad record, saving the rest in {@code aside}. Idempotent. */
  public void truncate(Path directory, Path aside) throws IOException {
    if (flaw == null) {
      return; // it just ends before the mark
    }
    Files.createDirectories(aside);
    List<SegmentFile> segments = SegmentFile.list(directory);
    // Newest first, so that an interrupted truncation still shows the flaw.
    for (SegmentFile segment : segments.reversed()) {
      if (segment.startIndex() > lastIndex && !segment.path().equals(flaw.file)) {
        move(segment.path(), aside);
      }
    }
    for (SegmentFile segment : segments) {
      if (segment.path().equals(flaw.file)) {
        cut(segment, flaw, aside);
      }
    }
    DurableFiles.force(aside);
    DurableFiles.force(directory);
  }

  /** Moves the whole log into {@code aside}, newest segment first. */
  public static void setAside(Path directory, Path aside) throws IOException {
    for (SegmentFile segment : SegmentFile.list(directory).reversed()) {
      move(segment.path(), aside);
    }
    DurableFiles.force(aside);
    DurableFiles.force(directory);
  }

  private static void cut(SegmentFile segment, Flaw flaw, Path aside) throws IOException {
    if (flaw.index() <= segment.startIndex()) {
      move(segment.path(), aside);
      return;
    }
    Path kept = aside.resolve(segment.path().getFileName());
    Files.copy(segment.path(), kept, StandardCopyOption.REPLACE_EXISTING);
    DurableFiles.force(kept);
    DurableFiles.force(aside);
    DurableFiles.truncate(segment.path(), flaw.offset());
    if (!segment.isOpen()) {
      String name = "log_" + segment.startIndex() + "-" + (flaw.index() - 1);
      Files.move(
          segment.path(), segment.path().resolveSibling(name), StandardCopyOption.ATOMIC_MOVE);
    }
  }

  private static void move(Path file, Path aside) throws IOException {
    Files.move(file, aside.resolve(file.getFileName()), StandardCopyOption.ATOMIC_MOVE);
  }
}
