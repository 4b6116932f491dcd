package io.rafttsdb.raft.offline;

import io.rafttsdb.raft.FirstMembers;
import io.rafttsdb.raft.RatisProperties;
import io.rafttsdb.raft.StartupCheck;
import io.rafttsdb.raft.fault.OpenFiles;
import io.rafttsdb.raft.log.CommitMark;
import io.rafttsdb.raft.log.DirectoryRefused.DamagedLog;
import io.rafttsdb.raft.log.HardState;
import io.rafttsdb.raft.log.RaftPaths;
import io.rafttsdb.raft.log.ReadableLog;
import io.rafttsdb.storage.LogPosition;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardInspection;
import io.rafttsdb.storage.ShardInspection.Origin;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;

/**
 * A read-only view of a stopped replica's directory.
 *
 * @param snapshots all that are there, intact or not, newest first, and then the empty state
 * @param mark null if it is missing or damaged
 * @param refusal why a start would refuse the directory; empty if it would not
 */
record OfflineReplica(
    Path directory,
    UUID group,
    ShardInspection storage,
    List<Origin> snapshots,
    ReadableLog log,
    @Nullable CommitMark mark,
    Optional<DamagedLog> refusal) {

  /** A replica whose data will move to a new group. */
  static OfflineReplica of(Path directory, UUID group) throws IOException {
    return of(directory, group, null);
  }

  static OfflineReplica of(Path directory, UUID group, @Nullable FirstMembers first)
      throws IOException {
    ShardInspection storage = Shard.inspect(directory, group, OpenFiles::isLimitExceeded);
    Path logDirectory = RaftPaths.logDirectory(directory, group);
    return new OfflineReplica(
        directory,
        group,
        storage,
        storage.origins(),
        ReadableLog.read(logDirectory, RatisProperties.ENTRY_BYTES_MAX),
        mark(directory),
        refusal(directory, group, storage, first));
  }

  private static @Nullable CommitMark mark(Path directory) throws IOException {
    try {
      return CommitMark.read(directory).orElse(null);
    } catch (DamagedLog e) {
      return null;
    }
  }

  private static Optional<DamagedLog> refusal(
      Path directory, UUID group, ShardInspection storage, @Nullable FirstMembers first)
      throws IOException {
    try {
      LogPosition start = storage.start().position();
      var _ = StartupCheck.judge(directory, group, start, storage.membersAt(start), first);
      return Optional.empty();
    } catch (DamagedLog e) {
      return Optional.of(e);
    }
  }

  Path logDirectory() {
    return RaftPaths.logDirectory(directory, group);
  }

  /** Why a start is refused, a line each; none if it is not. */
  List<String> damage() {
    List<String> lines = new ArrayList<>();
    if (refusal.isPresent()) {
      lines.addAll(storage.damage());
      lines.add(refusal.get().damage());
    }
    return lines;
  }

  /**
   * The states to replay the log from, best first. That of a start is the best, unless the start is
   * refused and the log leads further from a damaged snapshot.
   */
  List<Origin> origins() {
    Origin start = storage.start();
    Comparator<Origin> furthest = Comparator.comparingLong(origin -> -endFrom(origin.position()));
    Comparator<Origin> intact = Comparator.comparing(origin -> !origin.equals(start));
    return snapshots.stream()
        .sorted(refusal.isEmpty() ? intact.thenComparing(furthest) : furthest.thenComparing(intact))
        .toList();
  }

  /**
   * The most advanced of a shard's replicas, as an election would choose it, among those that can
   * replay all entries known to be committed. If none can, the one that gets furthest.
   */
  static OfflineReplica mostAdvanced(List<OfflineReplica> replicas) {
    long committed = committedIndex(replicas);
    return Collections.max(
        replicas,
        Comparator.comparingLong((OfflineReplica each) -> Math.min(each.endIndex(), committed))
            .thenComparingLong(OfflineReplica::lastEntryTerm)
            .thenComparingLong(OfflineReplica::endIndex)
            .thenComparing(each -> each.refusal.isEmpty()));
  }

  /**
   * Proof that the two replicas have different histories. Lag proves nothing, and neither do
   * uncommitted entries that a later leader has replaced.
   */
  Optional<String> contradiction(OfflineReplica other) throws IOException {
    if (deniesCommitOf(other) || other.deniesCommitOf(this)) {
      return Optional.of("their committed entries contradict each other");
    }
    return log.hasOtherCommandsThan(other.log)
        ? Optional.of("their logs have different entries at the same position")
        : Optional.empty();
  }

  private boolean deniesCommitOf(OfflineReplica other) {
    return other
        .committed()
        .anyMatch(theirs ->
            committed()
                    .anyMatch(ours -> ours.index() >= theirs.index() && ours.term() < theirs.term())
                || hasCommittedOtherThan(theirs));
  }

  /**
   * The log may have replaced entries after the mark, and up to a snapshot that it does not lead
   * to.
   */
  private boolean hasCommittedOtherThan(LogPosition theirs) {
    LogPosition snapshot = storage.start().position();
    boolean leadsToSnapshot =
        log.holds(snapshot.term(), snapshot.index())
            && log.endFrom(theirs.index() - 1) >= snapshot.index();
    return mark != null
        && log.holds(mark.term(), mark.index())
        && (theirs.index() > snapshot.index() || leadsToSnapshot)
        && theirs.index() <= mark.index()
        && log.contradicts(theirs.term(), theirs.index());
  }

  private Stream<LogPosition> committed() {
    LogPosition marked = mark == null ? null : new LogPosition(mark.term(), mark.index());
    return Stream.concat(Stream.of(storage.start().position()), Stream.ofNullable(marked))
        .filter(position -> position.index() >= 0);
  }

  /** Whether the other's log has this one's last entry, so that this replica at most lags. */
  boolean endsWithin(OfflineReplica other) {
    return log.lastIndex() >= endIndex() && other.log.holds(log.lastTerm(), log.lastIndex());
  }

  static long committedIndex(List<OfflineReplica> replicas) {
    return replicas.stream()
        .mapToLong(each -> each.mark == null ? -1 : each.mark.index())
        .max()
        .orElse(-1);
  }

  /** The last entry that can be replayed. A later term beyond a gap does not make the log newer. */
  LogPosition end() {
    LogPosition start = storage.start().position();
    return endIndex() == start.index()
        ? start
        : new LogPosition(log.termAt(endIndex()), endIndex());
  }

  /** Without relying on a damaged snapshot, which may turn out to be unreadable. */
  private long endIndex() {
    return endFrom(storage.start().position());
  }

  private long lastEntryTerm() {
    return Math.max(log.lastTerm(), storage.start().position().term());
  }

  /** The last entry that can be replayed after a snapshot. */
  long endFrom(LogPosition snapshot) {
    return log.contradicts(snapshot.term(), snapshot.index())
        ? snapshot.index()
        : log.endFrom(snapshot.index());
  }

  /** The last entry that is known to have been written for good. */
  long knownIndex() {
    long named = Math.max(log.lastNamedIndex(), snapshots.getFirst().position().index());
    return Math.max(named, mark == null ? -1 : mark.index());
  }

  /** A term that no entry or snapshot here exceeds. */
  long lastTerm() throws IOException {
    long term = Math.max(log.lastTerm(), HardState.term(logDirectory()).orElse(0));
    for (Origin snapshot : snapshots) {
      term = Math.max(term, snapshot.position().term());
    }
    return Math.max(term, mark == null ? 0 : mark.term());
  }

  boolean hasFiledMembers() throws IOException {
    return HardState.members(logDirectory()).isPresent()
        && refusal.filter(DamagedLog::isOfMembers).isEmpty();
  }

  /** The newest configuration entry. The log has checksums, so it wins over the file of members. */
  Optional<LogEntryProto> members() throws IOException {
    return Stream.concat(log.members().stream(), HardState.members(logDirectory()).stream())
        .reduce((logged, filed) -> filed.getIndex() > logged.getIndex() ? filed : logged);
  }
}
