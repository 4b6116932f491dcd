package io.rafttsdb.raft.log;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.jspecify.annotations.Nullable;

/**
 * The part of a {@link LogCheck} that finds the members, in Ratis's file of them and in the log.
 */
final class MembersCheck {

  /** A placeholder that equals no member's id. */
  private static final String UNKNOWN_VOTER = "";

  private final Path directory;
  private final long committedIndex;
  private final long snapshotIndex;
  private final Set<String> loggedVoters = new HashSet<>();

  /** Null if the file is missing or unreadable. */
  private final @Nullable LogEntryProto filed;

  /** The last configuration that the snapshot covers, if the log is whole from there on. */
  private @Nullable LogEntryProto covered;

  private boolean isInLog;
  private boolean isFileDamaged;

  MembersCheck(Path directory, long committedIndex, long snapshotIndex) throws IOException {
    this.directory = directory;
    this.committedIndex = committedIndex;
    this.snapshotIndex = snapshotIndex;
    this.filed = HardState.members(directory).orElse(null);
    this.isFileDamaged = filed == null && HardState.hasMembers(directory);
  }

  /** Takes the log's entries in order. */
  void note(LogEntryProto entry) throws IOException {
    long index = entry.getIndex();
    if (entry.hasConfigurationEntry()) {
      isInLog = true;
      loggedVoters.addAll(votersOf(entry));
      if (index <= snapshotIndex) {
        covered = LogEntryProto.parseFrom(entry.toByteArray()); // the reader reuses its bytes
      }
    }
    if (filed != null && filed.getIndex() == index) {
      isFileDamaged |= contradictsFile(entry);
    }
  }

  /** The entries so far will be deleted, and the members may have changed after them. */
  void noteGap() {
    isFileDamaged |= covered != null && contradictsFile(covered);
    covered = null;
    isInLog = false;
  }

  /**
   * A snapshot replaces the log, whose entries may thus be void. The file came with that snapshot.
   */
  void noteReplaced() {
    covered = null;
    isInLog = false;
    isFileDamaged &= filed == null;
  }

  /**
   * Only a leader's snapshot can bring members from beyond the log, so a node that has always been
   * alone has none.
   */
  void noteEnd(long lastIndex) {
    isFileDamaged |=
        filed != null
            && isInLog
            && loggedVoters.size() == 1
            && filed.getConfigurationEntry().getPeersCount() == 1
            && filed.getIndex() > Math.max(lastIndex, snapshotIndex);
  }

  private boolean contradictsFile(LogEntryProto entry) {
    return filed != null
        && filed.getIndex() <= entry.getIndex()
        && entry.getIndex() <= committedIndex
        && !filed.getConfigurationEntry().equals(entry.getConfigurationEntry());
  }

  Path file() {
    return directory.resolve(HardState.MEMBERS_FILE_NAME);
  }

  boolean hasFile() {
    return filed != null || isFileDamaged;
  }

  boolean isFileDamaged() {
    return isFileDamaged;
  }

  /** Whether Ratis will find members once the log is repaired. */
  boolean hasMembers() {
    return isInLog || (filed != null && !isFileDamaged);
  }

  /** A release may have purged the log although it had failed to write the file. */
  boolean isAloneByOldFile(String memberId) {
    return !isInLog
        && filed != null
        && filed.getIndex() <= snapshotIndex
        && filed.getConfigurationEntry().getListenersCount() == 0
        && votersOf(filed).equals(List.of(memberId));
  }

  /** Ids of all current and former voters. */
  Set<String> voters() {
    Set<String> voters = new HashSet<>(loggedVoters);
    if (filed != null && !isFileDamaged) {
      voters.addAll(votersOf(filed));
    } else if (filed == null && isFileDamaged) {
      voters.add(UNKNOWN_VOTER);
    }
    return Set.copyOf(voters);
  }

  /** Ratis files only the members that it applies, and applies nothing that the snapshot covers. */
  void fileCovered() throws IOException {
    if (covered != null) {
      FiledMembers.writeIfOutdated(directory, covered);
    }
  }

  private static List<String> votersOf(LogEntryProto entry) {
    RaftConfigurationProto members = entry.getConfigurationEntry();
    return Stream.concat(members.getPeersList().stream(), members.getOldPeersList().stream())
        .map(peer -> peer.getId().toStringUtf8())
        .toList();
  }
}
