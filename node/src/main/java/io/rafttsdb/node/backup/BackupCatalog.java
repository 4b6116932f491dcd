package io.rafttsdb.node.backup;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.rafttsdb.storage.BackupBlock;
import io.rafttsdb.storage.BackupDirectory;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** What a directory offers for a restore: it is a backup, or it contains any number of them. */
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
      return one(directory);
    }
    List<Entry> backups = new ArrayList<>();
    if (Files.isDirectory(directory)) {
      ShardFiles.backups(directory).copies().forEach(backup -> backups.add(entry(backup)));
    }
    return new Many(backups);
  }

  private static One one(Path backup) throws IOException {
    BackupDescription description = BackupDescription.read(backup);
    List<BackupBlock> blocks = description.blocks();
    return new One(
        description,
        blocks.stream().filter(block -> !block.isIn(backup)).map(BackupBlock::ulid).toList());
  }

  private static Entry entry(Path backup) {
    String name = String.valueOf(backup.getFileName());
    try {
      One one = one(backup);
      List<BackupBlock> blocks = one.description.blocks();
      return new Entry(
          name,
          one.description.clusterId(),
          blocks.size(),
          blocks.stream().mapToLong(block -> block.facts().sizeBytes()).sum(),
          one.missing.isEmpty() ? "" : one.missing.size() + " of its blocks missing");
    } catch (IOException e) {
      return new Entry(name, "", 0, 0, "unreadable " + BackupDirectory.DESCRIPTION);
    }
  }
}
