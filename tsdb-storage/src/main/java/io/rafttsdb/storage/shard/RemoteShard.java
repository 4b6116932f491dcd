package io.rafttsdb.storage.shard;

import io.rafttsdb.storage.model.BlockFile;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.ServedFiles.SnapshotPins;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;

/** A shard on another node, as exposed by its {@link ServedFiles}. A call may be interrupted. */
public interface RemoteShard {

  String name();

  /**
   * The manifest of the newest snapshot, which may be deleted at any time. Here and below, an
   * {@link IOException} means that the node does not answer or lacks what was requested.
   */
  byte[] snapshotManifest() throws IOException, InterruptedException;

  /** As {@link #snapshotManifest}; the snapshot stays for a while, as {@link SnapshotPins} says. */
  byte[] pinSnapshot() throws IOException, InterruptedException;

  /** A file of a snapshot from an offset on. The caller closes the stream, which may break off. */
  InputStream openSnapshotFile(String snapshot, String path, long offset)
      throws IOException, InterruptedException;

  List<BlockFile> blockFiles(Ulid ulid) throws IOException, InterruptedException;

  /** A file of a block from an offset on, like {@link #openSnapshotFile}. */
  InputStream openBlockFile(Ulid ulid, String name, long offset)
      throws IOException, InterruptedException;
}
