package io.rafttsdb.cli.backup;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.node.backup.BackupDescription;
import io.rafttsdb.node.backup.ObjectBackups;
import io.rafttsdb.storage.backup.BackupBlock;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** A directory of blocks, whose index and chunks may be there only while they are held. */
interface BlockSupply extends Closeable {

  Path directory();

  long sizeOf(Path block) throws IOException;

  /** Has all files of these blocks in the directory, until the next call. */
  void hold(List<Path> blocks, Progress progress) throws IOException;

  /** The same for only the index of one. */
  default void holdIndex(Path block, Progress progress) throws IOException {}

  default Path pathOf(BackupBlock block) {
    return directory().resolve(block.ulid().toString());
  }

  static BlockSupply ofBackup(BackupPlace place, BackupDescription backup, Path scratch)
      throws IOException {
    return place.store() instanceof ObjectBackups store
        ? BucketMirror.ofBackup(store, requireNonNull(place.name()), backup, scratch)
        : new Local(place.directory().orElseThrow());
  }

  record Local(Path directory) implements BlockSupply {
    @Override
    public long sizeOf(Path block) throws IOException {
      return BlockUploader.sizeOf(block);
    }

    @Override
    public void hold(List<Path> blocks, Progress progress) {}

    @Override
    public void close() {}
  }
}
