package io.rafttsdb.cli.backup;

import io.rafttsdb.node.backup.BackupCatalog;
import io.rafttsdb.node.backup.BackupStore;
import io.rafttsdb.node.backup.DirectoryStore;
import io.rafttsdb.storage.BackupDirectory;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** What a user has named: a store with backups or, if there is a name, one of them. */
public record BackupPlace(BackupStore store, @Nullable String name) implements AutoCloseable {

  static BackupPlace of(Path absolute) {
    return Files.exists(absolute.resolve(BackupDirectory.DESCRIPTION))
        ? new BackupPlace(
            new DirectoryStore(absolute.resolveSibling("")), String.valueOf(absolute.getFileName()))
        : new BackupPlace(new DirectoryStore(absolute), null);
  }

  BackupPlace resolve(String backup) {
    return new BackupPlace(store, backup);
  }

  /** Empty for a bucket. The directory may be the node's, and not exist here. */
  Optional<Path> directory() {
    return store instanceof DirectoryStore(Path root)
        ? Optional.of(name == null ? root : root.resolve(name))
        : Optional.empty();
  }

  /** Failures are reported as those of a file, not of the node. */
  public BackupCatalog catalog() throws FileSystemException {
    try {
      if (directory().isPresent()) {
        return BackupCatalog.of(directory().get());
      }
      return name == null ? BackupCatalog.many(store) : BackupCatalog.one(store, name);
    } catch (FileSystemException e) {
      throw e;
    } catch (IOException e) {
      FileSystemException failure = new FileSystemException(toString(), null, e.getMessage());
      failure.initCause(e);
      throw failure;
    }
  }

  @Override
  public String toString() {
    return name == null ? store.toString() : store.placeOf(name);
  }

  @Override
  public void close() {
    store.close();
  }
}
