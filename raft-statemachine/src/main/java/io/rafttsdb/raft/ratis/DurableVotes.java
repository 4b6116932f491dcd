package io.rafttsdb.raft.ratis;

import io.rafttsdb.raft.log.HardState;
import java.io.IOException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageDirectory;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.server.storage.RaftStorageMetadataFile;

/**
 * A log's storage, with term and vote written by {@link HardState}. Ratis 3.3.0 does not force the
 * directory, so a power loss could undo a vote. And on a full disk it replaces the file with an
 * empty one.
 */
public final class DurableVotes implements RaftStorage, RaftStorageMetadataFile {
  private final RaftStorage storage;
  private RaftStorageMetadata stored; // guarded by this

  private DurableVotes(RaftStorage storage) throws IOException {
    this.storage = storage;
    this.stored = storage.getMetadataFile().getMetadata();
  }

  /** Call it last in the state machine's initialization, since it opens the log. */
  public static void install(RaftServer.Division division, RaftStorage storage) throws IOException {
    RatisInternals.setLogStorage(division, new DurableVotes(storage));
  }

  @Override
  public synchronized RaftStorageMetadata getMetadata() {
    return stored;
  }

  @Override
  public synchronized void persist(RaftStorageMetadata wanted) throws IOException {
    if (!wanted.equals(stored)) {
      HardState.write(
          getStorageDir().getCurrentDir().toPath(),
          wanted.getTerm(),
          wanted.getVotedFor().toString());
      stored = wanted;
    }
  }

  @Override
  public RaftStorageMetadataFile getMetadataFile() {
    return this;
  }

  @Override
  public void initialize() throws IOException {
    storage.initialize();
  }

  @Override
  public RaftStorageDirectory getStorageDir() {
    return storage.getStorageDir();
  }

  @Override
  public CorruptionPolicy getLogCorruptionPolicy() {
    return storage.getLogCorruptionPolicy();
  }

  @Override
  public void close() throws IOException {
    storage.close();
  }
}
