package io.rafttsdb.node.simulation;

import io.rafttsdb.storage.ServedFiles;
import io.rafttsdb.storage.api.BlockFile;
import io.rafttsdb.storage.api.RemoteShard;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.util.List;

/** Another replica, as far as it serves blocks. */
record BlockSource(ServedFiles files) implements RemoteShard {

  @Override
  public String name() {
    return "the other replica";
  }

  @Override
  public List<BlockFile> blockFiles(Ulid ulid) throws IOException {
    return files.blockFiles(ulid);
  }

  @Override
  public InputStream openBlockFile(Ulid ulid, String name, long offset) throws IOException {
    return Channels.newInputStream(files.openBlockFile(ulid, name).orElseThrow().position(offset));
  }

  @Override
  public byte[] snapshotManifest() throws IOException {
    throw new IOException("only blocks are served");
  }

  @Override
  public byte[] pinSnapshot() throws IOException {
    throw new IOException("only blocks are served");
  }

  @Override
  public InputStream openSnapshotFile(String snapshot, String path, long offset)
      throws IOException {
    throw new IOException("only blocks are served");
  }
}
