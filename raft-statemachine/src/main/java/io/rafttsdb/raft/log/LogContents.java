package io.rafttsdb.raft.log;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.rafttsdb.raft.log.LogContents.Flaw;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;

/**
 * How far the log of a group can be read beyond a snapshot.
 *
 * @param lastIndex of the last valid entry; the snapshot's where the log has none beyond it
 * @param lastTerm of that entry
 * @param flaw why it ends there; null where the records just end
 */
public record LogContents(long lastIndex, long lastTerm, @Nullable Flaw flaw) {

  /**
   * The first unreadable spot in a log.
   *
   * @param file the damaged segment, or the one after a gap
   * @param offset length of the file's valid prefix
   * @param mayBeTorn whether a crash alone may have caused it, provided nothing here was committed
   */
  public record Flaw(Path file, long offset, long index, String reason, boolean mayBeTorn) {
    @Override
    public String toString() {
      return file + " at offset " + offset + ", index " + index + ": " + reason;
    }
  }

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
      String reason = "it begins only at index " + segment.startIndex();
      Flaw gap = new Flaw(segment.path(), 0, lastIndex + 1, reason, false);
      return new LogContents(lastIndex, lastTerm, gap);
    }
    try (SegmentReader reader = new SegmentReader(segment, entryBytesMax)) {
      long index = lastIndex;
      long term = lastTerm;
      for (LogEntryProto entry = reader.next(); entry != null; entry = reader.next()) {
        if (entry.getIndex() > index) {
          index = entry.getIndex();
          term = entry.getTerm();
        }
      }
      String reason = reader.flaw();
      if (reason == null && segment.isOpen() && !isLast) {
        reason = "an open segment before another one";
      }
      if (reason == null) {
        return new LogContents(index, term, null);
      }
      boolean mayBeTorn = segment.isOpen() && isLast;
      Flaw found =
          new Flaw(segment.path(), reader.soundBytes(), reader.lastIndex() + 1, reason, mayBeTorn);
      return new LogContents(index, term, found);
    }
  }

  /** Describes lost committed entries, a line per loss; the mark is null if missing or damaged. */
  public List<String> losses(@Nullable CommitMark mark) {
    String cause = flaw == null ? "the log ends" : flaw.toString();
    if (mark == null) {
      return List.of(
          String.format(
              Locale.ROOT,
              "the commit mark is missing or damaged: nobody knows whether entries after index"
                  + " %s were committed (%s)",
              lastIndex,
              cause));
    }
    if (lastIndex < mark.index()) {
      return List.of(
          String.format(
              Locale.ROOT,
              "entries %s to %s were committed and can't be read, perhaps more after them (%s)",
              lastIndex + 1,
              mark.index(),
              cause));
    }
    if (flaw != null && !flaw.mayBeTorn) {
      return List.of(
          String.format(
              Locale.ROOT,
              "entries from index %s on can't be read; they may have been committed (%s)",
              flaw.index,
              cause));
    }
    return List.of();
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

  /** Ratis's file with a node's term and vote, as org.apache.ratis.server.storage reads it. */
  public static final class HardState {

    static final String FILE_NAME = "raft-meta";
    private static final String MEMBERS_FILE_NAME = "raft-meta.conf";

    private HardState() {}

    public static boolean isIn(Path directory) {
      return Files.exists(directory.resolve(FILE_NAME));
    }

    /** The last applied configuration entry, which may have been purged from the log. */
    static Optional<LogEntryProto> configuration(Path directory) throws IOException {
      Path file = directory.resolve(MEMBERS_FILE_NAME);
      return Files.exists(file)
          ? Optional.of(LogEntryProto.parseFrom(Files.readAllBytes(file)))
          : Optional.empty();
    }

    /** Creates a group's directory and starts it at a term in which this node has not voted. */
    public static void begin(Path directory, long term) throws IOException {
      Files.createDirectories(directory);
      DurableFiles.replace(
          directory.resolve(FILE_NAME),
          directory.resolve(FILE_NAME + ".new"),
          ("term=" + term + "\nvotedFor=\n").getBytes(ISO_8859_1));
      for (Path above = directory; above != null; above = above.getParent()) {
        DurableFiles.force(above);
        if (above.endsWith("raft")) {
          break;
        }
      }
    }
  }
}
