package io.rafttsdb.raft.log;

import io.rafttsdb.raft.log.DirectoryRefused.DamagedLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the whole log before Ratis opens it, since Ratis rejects a torn tail like any corruption.
 * Damage that may affect an acknowledged entry prevents the start; a tail that was never
 * acknowledged is truncated. Judging changes nothing, so {@code raft-tsdb repair} asks it too.
 *
 * <ul>
 *   <li>Zeros to the end of the open segment are preallocated space. A bad record there above the
 *       {@link CommitMark} truncates the log.
 *   <li>The start is refused for a bad record at or below the mark or in a closed segment, a log
 *       that ends below the mark or begins after the snapshot, a missing segment, no term and vote,
 *       or no valid mark.
 *   <li>But a damaged closed segment that the snapshot covers is deleted with all earlier ones, as
 *       are the segments before a gap that it covers. If the open segment is damaged and the
 *       snapshot covers the whole log, the log is deleted.
 *   <li>A term below the log's is raised, and a file of members that contradicts the log is
 *       deleted.
 *   <li>A log that does not lead up to the snapshot is deleted. The node then stopped between
 *       receiving the snapshot and resetting its log, and Ratis could append nothing to it.
 * </ul>
 */
public final class LogCheck {
  private static final Logger LOG = LoggerFactory.getLogger(LogCheck.class);

  private final Path directory;
  private final CommitMark mark;
  private final long snapshotTerm;
  private final long snapshotIndex;
  private final int entryBytesMax;
  private final List<Repair> repairs = new ArrayList<>();
  private final MembersCheck members;

  /** End of the last damaged segment that the snapshot fully covers; -1 if there is none. */
  private long coveredDamage = -1;

  /** Whether the log has an entry of another term at the snapshot's index. */
  private boolean contradictsSnapshot;

  private long lastIndex = -1;
  private long lastTerm;

  private LogCheck(Path directory, CommitMark mark, TermIndex snapshot, int entryBytesMax)
      throws IOException {
    this.directory = directory;
    this.mark = mark;
    this.snapshotTerm = snapshot.getTerm();
    this.snapshotIndex = snapshot.getIndex();
    this.entryBytesMax = entryBytesMax;
    this.members = new MembersCheck(directory, mark.index(), snapshotIndex);
  }

  /**
   * Checks the log of a group, and notes what {@link #repair} has to do before a start.
   *
   * @param directory Ratis's {@code current} directory of the group
   * @param snapshot the last entry of the snapshot that the replica starts from; index -1 without
   *     one
   */
  public static LogCheck judge(
      Path directory, @Nullable CommitMark mark, TermIndex snapshot, int entryBytesMax)
      throws IOException, DamagedLog {
    List<SegmentFile> segments = SegmentFile.list(directory);
    CommitMark known = mark == null ? CommitMark.NONE : mark;
    LogCheck check = new LogCheck(directory, known, snapshot, entryBytesMax);
    if (mark == null && (!segments.isEmpty() || snapshot.getIndex() >= 0)) {
      throw check.damaged(directory, 0, 0, "there is a log or a snapshot, but no commit mark");
    }
    check.checkVotes(!segments.isEmpty());
    check.checkSegments(check.withoutLeftovers(check.withoutFalseStart(segments)));
    check.checkMembersFile();
    return check;
  }

  /** Whether there is neither an entry nor a file of members, as before the group has run here. */
  public boolean isUnused() {
    return lastIndex < 0 && !members.hasFile();
  }

  /** Refuses unless the file of members, or the log that is kept, has members. */
  public void requireMembers() throws DamagedLog {
    if (!members.hasMembers()) {
      throw DamagedLog.ofMembers(members.file());
    }
  }

  /**
   * Call it if the snapshot names other members. Refuses if only an older file of members says that
   * this node is alone.
   */
  public void requireOthersThan(String memberId) throws DamagedLog {
    if (members.isAloneByOldFile(memberId)) {
      throw DamagedLog.ofMembers(members.file());
    }
  }

  /** Repairs what puts no acknowledged entry at stake. Call it once. */
  public Checked repair() throws IOException {
    for (Repair repair : repairs) {
      repair.run();
    }
    for (Path foreign : SegmentFile.listForeign(directory)) {
      hide(directory, foreign);
    }
    forceTail();
    members.fileCovered();
    long term = Math.max(lastTerm, snapshotTerm);
    if (HardState.term(directory).orElse(term) < term) {
      LOG.warn(
          "the Raft term stored in {} was lower than that of the log; raised it to {}",
          directory,
          term);
      HardState.raise(directory, term);
    }
    return new Checked(List.copyOf(repairs), members.voters());
  }

  /**
   * What a check found.
   *
   * @param voters ids of all current and former voters in the log and in Ratis's configuration file
   */
  public record Checked(List<Repair> repairs, Set<String> voters) {}

  /**
   * The last process may have ended between a write and its fsync. Ratis takes whatever it finds
   * for forced: it acknowledges those entries, and closes their segment without an fsync.
   */
  private void forceTail() throws IOException {
    List<SegmentFile> segments = SegmentFile.list(directory);
    if (!segments.isEmpty()) {
      DurableFiles.rewrite(segments.getLast().path());
    }
    if (HardState.isIn(directory)) {
      DurableFiles.force(directory);
    }
  }

  private void note(LogEntryProto entry) throws IOException {
    members.note(entry);
    lastIndex = entry.getIndex();
    lastTerm = entry.getTerm();
    contradictsSnapshot |= lastIndex == snapshotIndex && lastTerm != snapshotTerm;
  }

  private void checkMembersFile() {
    members.noteEnd(lastIndex);
    if (members.isFileDamaged()) {
      repairs.add(
          new Repair(
              members.file(), 0, -1, "it is damaged, and will be written again; no entry is lost"));
    }
  }

  /** Renames a file that Ratis did not write, but would read as a segment. */
  private static void hide(Path directory, Path foreign) throws IOException {
    String name = "not-of-the-" + foreign.getFileName();
    Path hidden = directory.resolve(name);
    for (int copy = 2; Files.exists(hidden, LinkOption.NOFOLLOW_LINKS); copy++) {
      hidden = directory.resolve(name + "." + copy);
    }
    Files.move(foreign, hidden, StandardCopyOption.ATOMIC_MOVE);
    DurableFiles.force(directory);
    LOG.warn("{} is not a Raft log file; renamed it to {}", foreign, hidden.getFileName());
  }

  /** Without the file of term and vote, this node could vote twice in a term. */
  private void checkVotes(boolean hasSegments) throws IOException, DamagedLog {
    boolean started = mark.index() >= 0 || snapshotIndex >= 0 || hasSegments;
    // A node votes in the first election before it has an entry.
    if ((started || HardState.isIn(directory)) && HardState.term(directory).isEmpty()) {
      throw damaged(
          directory.resolve(HardState.FILE_NAME),
          0,
          0,
          "the file with this node's term and vote is missing or damaged");
    }
  }

  /**
   * Ratis deletes purged segments from the newest to the oldest, and a crash in between leaves a
   * gap: the segments before it are covered by the snapshot and are deleted.
   */
  private List<SegmentFile> withoutLeftovers(List<SegmentFile> segments) {
    int first = 0;
    for (int i = 1; i < segments.size(); i++) {
      SegmentFile before = segments.get(i - 1);
      long start = segments.get(i).startIndex();
      if (!before.isOpen() && start > before.endIndex() + 1 && start <= snapshotIndex + 1) {
        first = i;
      }
    }
    for (SegmentFile leftover : segments.subList(0, first)) {
      delete(leftover, "left over from an interrupted purge");
    }
    return segments.subList(first, segments.size());
  }

  /**
   * Drops the segment that a failed truncation leaves. Ratis ignores that failure, begins a segment
   * in the midst of the old entries, and fails on its first write.
   */
  private List<SegmentFile> withoutFalseStart(List<SegmentFile> segments) throws IOException {
    for (SegmentFile begun : segments) {
      long start = begun.startIndex();
      if (begun.isOpen() && start > mark.index()) {
        List<SegmentFile> others = segments.stream().filter(each -> !each.equals(begun)).toList();
        if (others.stream().anyMatch(each -> each.isOpen() || each.endIndex() >= start)
            && isEmpty(begun)) {
          delete(begun, "it is empty, and was begun after a truncation had failed");
          return others;
        }
      }
    }
    return segments;
  }

  private boolean isEmpty(SegmentFile segment) throws IOException {
    try (LogSegmentReader reader = new LogSegmentReader(segment, entryBytesMax)) {
      return reader.next() == null && reader.flaw() == null;
    }
  }

  private void checkSegments(List<SegmentFile> segments) throws IOException, DamagedLog {
    long next = snapshotIndex + 1;
    if (!segments.isEmpty()) {
      SegmentFile first = segments.getFirst();
      if (first.startIndex() > next) {
        throw damaged(first.path(), 0, next, "the log begins only at index " + first.startIndex());
      }
      next = first.startIndex();
    }
    for (int i = 0; i < segments.size(); i++) {
      SegmentFile segment = segments.get(i);
      if (segment.startIndex() != next) {
        throw damaged(
            directory,
            0,
            next,
            "segment " + segment.path().getFileName() + " does not follow index " + (next - 1));
      }
      if (segment.isOpen() && i < segments.size() - 1) {
        throw damaged(segment.path(), 0, next, "an open segment is not the last segment");
      }
      next = checkSegment(segment, i == segments.size() - 1) + 1;
    }
    if (next <= snapshotIndex || contradictsSnapshot) {
      deleteAll(segments);
      members.noteReplaced();
      next = snapshotIndex + 1;
      coveredDamage = -1;
    }
    for (SegmentFile segment : segments) {
      if (segment.startIndex() <= coveredDamage) {
        delete(
            segment,
            "the log is damaged up to index " + coveredDamage + ", which the snapshot covers");
      }
    }
    long last = Math.max(next - 1, snapshotIndex);
    if (last < mark.index()) {
      throw damaged(directory, 0, last + 1, "the log ends at index " + last);
    }
  }

  /**
   * Deletes the newest segment first. After a crash in between, the next start then still finds a
   * log that the snapshot replaces.
   */
  private void deleteAll(List<SegmentFile> segments) {
    for (SegmentFile segment : segments.reversed()) {
      repairs.removeIf(repair -> repair.file().equals(segment.path()));
      delete(segment, "the snapshot at index " + snapshotIndex + " replaces this log");
    }
  }

  /** Index of the segment's last entry, once it is repaired. */
  private long checkSegment(SegmentFile segment, boolean isLast) throws IOException, DamagedLog {
    try (LogSegmentReader reader = new LogSegmentReader(segment, entryBytesMax)) {
      for (LogEntryProto entry = reader.next(); entry != null; entry = reader.next()) {
        note(entry);
      }
      String flaw = reader.flaw();
      long bad = reader.lastIndex() + 1;
      if (!segment.isOpen() && bad <= segment.endIndex()) {
        if (isLast && reader.endsCleanly() && bad > Math.max(mark.index(), segment.startIndex())) {
          // Ratis drops uncommitted entries by shortening their segment, and then renames it.
          Path open = segment.path().resolveSibling("log_inprogress_" + segment.startIndex());
          repairs.add(
              new Repair(
                  segment.path(), reader.soundBytes(), bad, "a truncation was interrupted", open));
          return reader.lastIndex();
        }
        if (segment.endIndex() > snapshotIndex) {
          throw damaged(
              segment.path(), reader.soundBytes(), bad, flaw + ", in a segment that was complete");
        }
        coveredDamage = segment.endIndex();
        members.noteGap();
        return segment.endIndex();
      }
      if (segment.isOpen() && flaw != null) {
        if (bad <= mark.index()) {
          DamagedLog damage = damaged(segment.path(), reader.soundBytes(), bad, flaw);
          if (mark.index() > snapshotIndex || goesBeyondSnapshot(reader)) {
            throw damage;
          }
          return bad - 1; // it ends before the snapshot, which replaces it
        }
        long keptBytes = bad == segment.startIndex() ? 0 : reader.soundBytes();
        repairs.add(new Repair(segment.path(), keptBytes, bad, flaw));
      }
      return reader.lastIndex();
    }
  }

  /**
   * Whether an entry after the damage lies beyond the snapshot. Such an entry may have been
   * acknowledged even if it is above the commit mark, which lags behind the commit index.
   */
  private boolean goesBeyondSnapshot(LogSegmentReader damaged) throws IOException {
    LogEntryProto entry = damaged.nextAfterAnyDamage();
    while (entry != null && entry.getIndex() <= snapshotIndex) {
      entry = damaged.nextAfterAnyDamage();
    }
    return entry != null;
  }

  private void delete(SegmentFile segment, String reason) {
    repairs.add(new Repair(segment.path(), 0, segment.startIndex(), reason));
  }

  private DamagedLog damaged(Path file, long offset, long index, String reason) {
    return new DamagedLog(file, offset, index, mark, reason);
  }

  /**
   * A truncation or deletion made before Ratis opens the log, of entries that were never
   * acknowledged or that a snapshot covers.
   *
   * @param keptBytes the file's new length; 0 deletes the file
   * @param firstIndex of the entries that go; -1 for a file without entries
   * @param renamed the path that the file has afterwards
   */
  public record Repair(Path file, long keptBytes, long firstIndex, String reason, Path renamed) {

    Repair(Path file, long keptBytes, long firstIndex, String reason) {
      this(file, keptBytes, firstIndex, reason, file);
    }

    void run() throws IOException {
      if (keptBytes == 0) {
        Files.delete(file);
      } else {
        DurableFiles.truncate(file, keptBytes);
        Files.move(file, renamed, StandardCopyOption.ATOMIC_MOVE);
      }
      DurableFiles.forceParent(file);
    }

    @Override
    public String toString() {
      String done =
          keptBytes == 0 ? "deleted " + file : "truncated " + file + " to " + keptBytes + " bytes";
      return done + (firstIndex < 0 ? "" : ", from index " + firstIndex + " on") + ": " + reason;
    }
  }
}
