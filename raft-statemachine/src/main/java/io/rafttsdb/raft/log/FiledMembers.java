package io.rafttsdb.raft.log;

import java.io.IOException;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sees to it that the members are in their file before their entry is purged from the log. Ratis
 * only logs its failure to write them, and on a full disk leaves the file empty. Thread-safe.
 */
public final class FiledMembers {
  private static final Logger LOG = LoggerFactory.getLogger(FiledMembers.class);

  private final Path directory;
  private @Nullable LogEntryProto unchecked; // guarded by this
  private boolean hasWarned; // guarded by this

  public FiledMembers(Path directory) {
    this.directory = directory;
  }

  /** After Ratis has tried to write them. */
  public synchronized void changed(long term, long index, RaftConfigurationProto members) {
    if (members.getPeersCount() > 0) {
      unchecked =
          LogEntryProto.newBuilder()
              .setTerm(term)
              .setIndex(index)
              .setConfigurationEntry(members)
              .build();
      ensure();
    }
  }

  /** Writes the file if it is outdated. Call it now and then, since it may fail. */
  public synchronized void ensure() {
    LogEntryProto wanted = unchecked;
    try {
      if (wanted != null) {
        writeIfOutdated(directory, wanted);
      }
      unchecked = null;
      hasWarned = false;
    } catch (IOException e) {
      if (!hasWarned) {
        LOG.warn(
            "storing the members in {} failed, so the log is kept until it succeeds; check the disk,"
                + " and free space before you stop this node",
            directory,
            e);
      }
      hasWarned = true;
    }
  }

  public synchronized boolean allowsPurge(long upToIndex) {
    return unchecked == null || upToIndex < unchecked.getIndex();
  }

  static void writeIfOutdated(Path directory, LogEntryProto wanted) throws IOException {
    if (HardState.members(directory)
        .filter(filed -> filed.getIndex() >= wanted.getIndex())
        .isEmpty()) {
      HardState.writeMembers(directory, wanted);
    }
  }
}
