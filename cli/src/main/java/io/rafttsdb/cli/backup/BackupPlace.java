package io.rafttsdb.cli.backup;

import io.rafttsdb.node.backup.BackupCatalog;
import io.rafttsdb.node.backup.BackupStore;
import io.rafttsdb.node.backup.BucketStore;
import io.rafttsdb.node.backup.CopiedDirectory;
import io.rafttsdb.node.backup.DirectoryStore;
import io.rafttsdb.node.bucket.Bucket;
import io.rafttsdb.node.bucket.CopiedBucket;
import io.rafttsdb.node.bucket.ObjectStore;
import io.rafttsdb.node.config.BucketAddress;
import io.rafttsdb.storage.backup.BackupDirectory;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What a user has named: a place with backups or, if there is a name, one of them.
 *
 * @param stores the layouts that the place may have: its own, and that of a copy from a bucket to a
 *     disk or back. With a name, only that backup's
 */
public record BackupPlace(List<BackupStore> stores, @Nullable String name)
    implements AutoCloseable {

  static BackupPlace of(Path absolute, Function<ObjectStore, BucketStore> asBucket)
      throws IOException {
    Path parent = absolute.resolveSibling("");
    String name = String.valueOf(absolute.getFileName());
    if (Files.exists(absolute.resolve(BackupDirectory.DESCRIPTION))) {
      return new BackupPlace(List.of(new DirectoryStore(parent)), name);
    }
    BucketStore above = asBucket.apply(new CopiedBucket(parent));
    if (BackupDirectory.BACKUP.matcher(name).matches()
        && Files.exists(parent.resolve(above.keyOf(name)))) {
      return new BackupPlace(List.of(above), name);
    }
    BackupStore own = new DirectoryStore(absolute);
    BucketStore copy = asBucket.apply(new CopiedBucket(absolute));
    return new BackupPlace(
        BucketStore.isCopiedTo(absolute) ? List.of(own, copy) : List.of(own), null);
  }

  static BackupPlace of(BucketAddress address, Function<ObjectStore, BucketStore> asBucket)
      throws IOException {
    String name = address.name();
    Bucket parent = new Bucket(address.parent());
    CopiedDirectory above = new CopiedDirectory(parent);
    boolean isNamed = BackupDirectory.BACKUP.matcher(name).matches();
    if (isNamed && parent.find(asBucket.apply(parent).keyOf(name)).isPresent()) {
      return new BackupPlace(List.of(asBucket.apply(parent)), name);
    }
    if (parent.find(above.keyOf(name)).isPresent()) {
      return new BackupPlace(List.of(above), name);
    }
    if (isNamed) {
      return new BackupPlace(List.of(asBucket.apply(parent)), name);
    }
    parent.close();
    Bucket bucket = new Bucket(address);
    return new BackupPlace(List.of(asBucket.apply(bucket), new CopiedDirectory(bucket)), null);
  }

  public BackupStore store() {
    return stores.getFirst();
  }

  BackupPlace resolve(String backup) throws IOException {
    for (BackupStore each : stores) {
      if (stores.size() > 1 && each.names().contains(backup)) {
        return new BackupPlace(List.of(each), backup);
      }
    }
    return new BackupPlace(List.of(store()), backup);
  }

  /** Empty for a bucket or its copy. The directory may be the node's, and not exist here. */
  Optional<Path> directory() {
    return store() instanceof DirectoryStore(Path root)
        ? Optional.of(name == null ? root : root.resolve(name))
        : Optional.empty();
  }

  /** The backups here, newest first, or the named one. */
  List<BackupCatalog.Entry> entries() throws IOException {
    return name == null
        ? BackupCatalog.many(stores).backups()
        : List.of(BackupCatalog.entry(store(), name));
  }

  /** Failures are reported as those of a file, not of the node. */
  public BackupCatalog catalog() throws FileSystemException {
    try {
      if (directory().isPresent() && stores.size() == 1) {
        return BackupCatalog.of(directory().get());
      }
      return name == null ? BackupCatalog.many(stores) : BackupCatalog.one(store(), name);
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
    return name == null ? store().toString() : store().placeOf(name);
  }

  @Override
  public void close() {
    store().close();
  }
}
