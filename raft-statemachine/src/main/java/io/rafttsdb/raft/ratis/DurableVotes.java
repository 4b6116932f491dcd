package io.rafttsdb.raft.ratis;

import java.io.IOException;
import java.nio.file.Path;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageDirectory;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.server.storage.RaftStorageMetadataFile;

/**
 * A log's storage, with term and vote written by a {@link Writer}. Ratis 3.3.0 does not force the
 * directory, so a power loss could undo a vote. And on a full disk it replaces the file with an
 * empty one.
 */
public final class DurableVotes implements RaftStorage, RaftStorageMetadataFile {
  /** Stores both durably, or changes nothing. */
  @FunctionalInterface
  public interface Writer {
    void write(Path directory, long term, String vote) throws IOException;
  }

  private final RaftStorage storage;
  private final Writer writer;
  private RaftStorageMetadata stored; // guarded by this

  private DurableVotes(RaftStorage storage, Writer writer) throws IOException {
    this.storage = storage;
    this.writer = writer;
    this.stored = storage.getMetadataFile().getMetadata();
  }

  /** Call it last in the state machine's initialization, since it opens the log. */
  public static void install(RaftServer.Division division, RaftStorage storage, Writer writer)
      throws IOException {
    RatisInternals.setLogStorage(division, new DurableVotes(storage, writer));
  }

  @Override
  public synchronized RaftStorageMetadata getMetadata() {
    return stored;
  }

  @Override
  public synchronized void persist(RaftStorageMetadata wanted) throws IOException {
    if (!wanted.equals(stored)) {
      writer.write(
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
