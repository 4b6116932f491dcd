package io.rafttsdb.storage.api;

import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;

/** A shard on another node, as a source of snapshots and blocks. A call may be interrupted. */
public interface RemoteShard {

  int MANIFEST_BYTES_MAX = 64 << 20;

  String name();

  /**
   * The manifest of the newest snapshot, which may be deleted at any time. Here and below, an
   * {@link IOException} means that the node does not answer or lacks what was requested.
   */
  byte[] snapshotManifest() throws IOException, InterruptedException;

  /** As {@link #snapshotManifest}; the snapshot stays for a while after each request for it. */
  byte[] pinSnapshot() throws IOException, InterruptedException;

  /** A file of a snapshot from an offset on. The caller closes the stream, which may break off. */
  InputStream openSnapshotFile(String snapshot, String path, long offset)
      throws IOException, InterruptedException;

  List<BlockFile> blockFiles(Ulid ulid) throws IOException, InterruptedException;

  /** Whether the node says that it can neither read nor rebuild a block of its manifest. */
  default boolean hasLost(Ulid ulid) throws IOException, InterruptedException {
    return false;
  }

  /** A file of a block from an offset on, like {@link #openSnapshotFile}. */
  InputStream openBlockFile(Ulid ulid, String name, long offset)
      throws IOException, InterruptedException;
}
