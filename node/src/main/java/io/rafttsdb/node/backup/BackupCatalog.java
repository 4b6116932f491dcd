package io.rafttsdb.node.backup;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.rafttsdb.node.bucket.BucketFailure;
import io.rafttsdb.storage.BackupBlock;
import io.rafttsdb.storage.BackupDirectory;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * What a directory or a bucket offers for a restore: it is a backup, or it contains any number of
 * them.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.DEDUCTION)
@JsonSubTypes({
  @JsonSubTypes.Type(BackupCatalog.One.class),
  @JsonSubTypes.Type(BackupCatalog.Many.class)
})
public sealed interface BackupCatalog {

  /**
   * The directory is a backup.
   *
   * @param missing the blocks that lack a file, or have one of the wrong size
   */
  record One(BackupDescription description, List<Ulid> missing) implements BackupCatalog {}

  /** The backups in the directory, newest first; empty if there are none, or no such directory. */
  record Many(List<Entry> backups) implements BackupCatalog {}

  /**
   * One backup among many.
   *
   * @param clusterId empty if the description can't be read
   * @param problem empty if the backup is complete
   */
  record Entry(String name, String clusterId, long blocks, long sizeBytes, String problem) {}

  /** Looks at the descriptions and at the sizes of files; reads no block. */
  static BackupCatalog of(Path directory) throws IOException {
    if (Files.exists(directory.resolve(BackupDirectory.DESCRIPTION))) {
      return one(new DirectoryStore(directory), "");
    }
    return Files.isDirectory(directory) ? many(new DirectoryStore(directory)) : new Many(List.of());
  }

  static Many many(BackupStore store) throws IOException {
    List<Entry> backups = new ArrayList<>();
    for (String name : store.names()) {
      backups.add(entry(store, name));
    }
    return new Many(backups);
  }

  static One one(BackupStore store, String name) throws IOException {
    BackupDescription description = store.description(name);
    return new One(description, store.missing(name, description));
  }

  static Entry entry(BackupStore store, String name) throws BucketFailure {
    try {
      One one = one(store, name);
      List<BackupBlock> blocks = one.description.blocks();
      return new Entry(
          name,
          one.description.clusterId(),
          blocks.size(),
          blocks.stream().mapToLong(block -> block.facts().sizeBytes()).sum(),
          one.missing.isEmpty() ? "" : one.missing.size() + " of its blocks missing");
    } catch (BucketFailure e) {
      throw e;
    } catch (IOException e) {
      return new Entry(name, "", 0, 0, "unreadable " + BackupDirectory.DESCRIPTION);
    }
  }
}
