package io.rafttsdb.node.backup;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.rafttsdb.node.bucket.BucketFailure;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.backup.BackupDirectory;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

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

  /** The problem of a backup that may well be intact. */
  String NOT_FETCHED = "unreadable: the bucket did not hand out its description";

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
    return Files.isDirectory(directory)
        ? many(List.of(new DirectoryStore(directory)))
        : new Many(List.of());
  }

  /** The stores are the layouts of one place. Of two backups with one name, the first counts. */
  static Many many(List<BackupStore> stores) throws IOException {
    Map<String, BackupStore> found = new LinkedHashMap<>();
    for (BackupStore store : stores) {
      store.names().forEach(name -> found.putIfAbsent(name, store));
    }
    List<Map.Entry<String, BackupStore>> byDate = new ArrayList<>(found.entrySet());
    byDate.sort(
        Comparator.comparing(
            each -> each.getKey().substring(0, each.getKey().indexOf('-')),
            Comparator.reverseOrder()));
    BackupOrder order = new BackupOrder();
    Map<String, Entry> entries = new HashMap<>();
    boolean hasNewer = false;
    for (Map.Entry<String, BackupStore> each : byDate) {
      BackupStore store = each.getValue();
      BackupDescription description;
      try {
        description = store.readable(each.getKey()).orElse(null);
      } catch (BucketFailure e) {
        if (!hasNewer) {
          throw e; // an old one, as under a retired key, does not hide the others
        }
        order.add(each.getKey(), null);
        entries.put(each.getKey(), new Entry(each.getKey(), "", 0, 0, NOT_FETCHED));
        continue;
      }
      order.add(each.getKey(), description);
      Entry entry = entry(store, each.getKey(), description);
      entries.put(each.getKey(), entry);
      hasNewer |= entry.problem().isEmpty();
    }
    return new Many(order.newestFirst().stream().map(entries::get).toList());
  }

  static One one(BackupStore store, String name) throws IOException {
    BackupDescription description = store.description(name);
    return new One(description, store.missing(name, description));
  }

  static Entry entry(BackupStore store, String name) throws IOException {
    return entry(store, name, store.fetched(name).orElse(null));
  }

  private static Entry entry(BackupStore store, String name, @Nullable BackupDescription backup)
      throws IOException {
    if (backup == null) {
      return new Entry(name, "", 0, 0, "unreadable " + BackupDirectory.DESCRIPTION);
    }
    List<BackupBlock> blocks = backup.blocks();
    int missing = store.missing(name, backup).size();
    return new Entry(
        name,
        backup.clusterId(),
        blocks.size(),
        blocks.stream().mapToLong(block -> block.facts().sizeBytes()).sum(),
        missing == 0 ? "" : missing + " of its blocks missing");
  }
}
