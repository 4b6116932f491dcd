package io.rafttsdb.raft;

import io.rafttsdb.storage.model.BlockFile;
import io.rafttsdb.storage.model.RemoteShard;
import io.rafttsdb.storage.model.Ulid;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;

/**
 * Another source whose streams break off when a budget of bytes is used up, and in which one byte
 * may be wrong. Counts what it gave. For one thread.
 */
final class FaultySource implements SnapshotSource {
  private final SnapshotSource others;
  private long given;
  private long budget = Long.MAX_VALUE;
  private long wrongAt = -1;
  private String wrongIn = "";

  FaultySource(SnapshotSource source) {
    this.others = source;
  }

  long given() {
    return given;
  }

  /** From now on so many bytes are given, then every stream breaks off. */
  void breakAfter(long bytes) {
    budget = bytes;
  }

  /** Once, this byte of the next stream of a file of this name is wrong. */
  void corruptOnce(String name, long offset) {
    wrongIn = name;
    wrongAt = offset;
  }

  private InputStream faulty(InputStream in, String name, long offset) {
    return new FilterInputStream(in) {
      private long position = offset;

      @Override
      public int read(byte[] bytes, int from, int length) throws IOException {
        if (budget == 0) {
          throw new IOException("broken off");
        }
        int read = super.read(bytes, from, (int) Math.min(length, budget));
        if (read > 0) {
          if (name.equals(wrongIn) && position <= wrongAt && wrongAt < position + read) {
            bytes[from + (int) (wrongAt - position)] ^= 1;
            wrongAt = -1;
          }
          position += read;
          given += read;
          budget -= read;
        }
        return read;
      }
    };
  }

  @Override
  public RemoteShard of(Member peer) {
    RemoteShard source = others.of(peer);
    return new RemoteShard() {
      @Override
      public String name() {
        return peer.name();
      }

      @Override
      public byte[] snapshotManifest() throws IOException, InterruptedException {
        return source.snapshotManifest();
      }

      @Override
      public byte[] pinSnapshot() throws IOException, InterruptedException {
        return source.pinSnapshot();
      }

      @Override
      public InputStream openSnapshotFile(String snapshot, String path, long offset)
          throws IOException, InterruptedException {
        return faulty(source.openSnapshotFile(snapshot, path, offset), path, offset);
      }

      @Override
      public List<BlockFile> blockFiles(Ulid ulid) throws IOException, InterruptedException {
        return source.blockFiles(ulid);
      }

      @Override
      public InputStream openBlockFile(Ulid ulid, String name, long offset)
          throws IOException, InterruptedException {
        return faulty(source.openBlockFile(ulid, name, offset), name, offset);
      }
    };
  }
}
