package io.rafttsdb.storage;

import io.rafttsdb.storage.api.BlockFile;
import io.rafttsdb.storage.api.RemoteShard;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.snapshot.SnapshotManifest;
import io.rafttsdb.storage.snapshot.SnapshotManifest.SnapshotBlock;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Other nodes of this process, whose streams break off when a budget of bytes is used up, and in
 * which one byte may be wrong. Counts what they gave. For one thread.
 */
final class FaultySource {

  /** What happens while a node waits for an answer. */
  @FunctionalInterface
  interface Delay {
    void pass() throws IOException;
  }

  private Delay delay = () -> {};
  private final List<SnapshotBlock> alsoListed = new ArrayList<>();
  private long given;
  private long budget = Long.MAX_VALUE;
  private long wrongAt = -1;
  private String wrongIn = "";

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

  /** From now on this comes before each file. */
  void delayFiles(Delay each) {
    delay = each;
  }

  /** From now on manifests name this block too. */
  void alsoList(SnapshotBlock block) {
    alsoListed.add(block);
  }

  private byte[] listed(Optional<byte[]> bytes) throws IOException {
    SnapshotManifest own =
        SnapshotManifest.decode(bytes.orElseThrow(() -> new IOException("no snapshot")));
    return own.withBlocks(Stream.concat(own.blocks().stream(), alsoListed.stream()).toList())
        .encode();
  }

  private InputStream faulty(Optional<FileChannel> file, String name, long offset)
      throws IOException {
    FileChannel channel = file.orElseThrow(() -> new IOException("no such file"));
    return new FilterInputStream(Channels.newInputStream(channel.position(offset))) {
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

  RemoteShard of(String node, ServedFiles served) {
    return new RemoteShard() {
      @Override
      public String name() {
        return node;
      }

      @Override
      public byte[] snapshotManifest() throws IOException {
        return listed(served.snapshotManifest());
      }

      @Override
      public byte[] pinSnapshot() throws IOException {
        return listed(served.pinSnapshot());
      }

      @Override
      public InputStream openSnapshotFile(String snapshot, String path, long offset)
          throws IOException {
        delay.pass();
        return faulty(served.openSnapshotFile(snapshot, path), path, offset);
      }

      @Override
      public List<BlockFile> blockFiles(Ulid ulid) throws IOException {
        List<BlockFile> files = served.blockFiles(ulid);
        if (files.isEmpty()) {
          throw new IOException(node + " has no block " + ulid);
        }
        return files;
      }

      @Override
      public InputStream openBlockFile(Ulid ulid, String name, long offset) throws IOException {
        delay.pass();
        return faulty(served.openBlockFile(ulid, name), name, offset);
      }
    };
  }
}
