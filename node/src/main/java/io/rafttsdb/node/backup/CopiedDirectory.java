package io.rafttsdb.node.backup;

import io.rafttsdb.node.bucket.Bucket.Item;
import io.rafttsdb.node.bucket.ObjectStore;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.backup.BackupDirectory;
import io.rafttsdb.storage.backup.ExemplarFile;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A directory of backups that was copied to a bucket, file by file. It takes no new backups. */
public record CopiedDirectory(ObjectStore bucket) implements ObjectBackups {

  private static final Pattern DESCRIPTION =
      Pattern.compile(
          "(" + BackupDirectory.BACKUP + ")/" + Pattern.quote(BackupDirectory.DESCRIPTION));
  private static final Pattern FILE =
      Pattern.compile("([0-9A-Z]{26})/(index|meta\\.json|tombstones|chunks/[0-9]{6})");

  /** A backup at the top of a bucket has no name. */
  private static String folderOf(String name) {
    return name.isEmpty() ? "" : name + "/";
  }

  @Override
  public String keyOf(String name) {
    return folderOf(name) + BackupDirectory.DESCRIPTION;
  }

  @Override
  public String keyOf(String name, String cluster, ExemplarFile exemplars) {
    return folderOf(name) + ExemplarFile.NAME;
  }

  @Override
  public List<String> names() throws IOException {
    List<String> names = new ArrayList<>();
    // Names begin with their years. This spares listing all else that the prefix has.
    for (String century : List.of("19", "2")) {
      bucket.forEach(
          century,
          item -> {
            Matcher key = DESCRIPTION.matcher(item.key());
            if (key.matches()) {
              names.add(key.group(1));
            }
          });
    }
    return names.reversed();
  }

  /** By block, and by name in the block's directory. */
  private Map<String, Map<String, Item>> files(String name) throws IOException {
    Map<String, Map<String, Item>> blocks = new HashMap<>();
    bucket.forEach(
        folderOf(name),
        item -> {
          Matcher key = FILE.matcher(item.key().substring(folderOf(name).length()));
          if (key.matches()) {
            blocks.computeIfAbsent(key.group(1), _ -> new TreeMap<>()).put(key.group(2), item);
          }
        });
    return blocks;
  }

  @Override
  public Map<Ulid, Map<String, Item>> objects(String name, BackupDescription backup)
      throws IOException {
    Map<String, Map<String, Item>> found = files(name);
    Map<Ulid, Map<String, Item>> blocks = new HashMap<>();
    for (BackupBlock block : backup.blocks()) {
      Map<String, Item> files = found.getOrDefault(block.ulid().toString(), Map.of());
      Map<String, Item> fixed = new HashMap<>(files);
      if (fixed.remove(ClusterObjects.TOMBSTONES) != null
          && ClusterObjects.holds(fixed, block)
          && canRead(files.values())) {
        blocks.put(block.ulid(), files);
      }
    }
    return blocks;
  }

  @Override
  public Map<String, String> heartbeats(String cluster) {
    return Map.of();
  }

  @Override
  public Optional<Copying> claim(String cluster, Set<String> silent, LongConsumer beforeRead)
      throws IOException {
    throw new IOException(this + " is the copy of a directory, to which no backup can be added");
  }

  @Override
  public void delete(String cluster, List<String> names) throws IOException {
    for (String name : names) {
      delete(name);
    }
  }

  /** The description goes last, so that an interrupted delete can be repeated. */
  @Override
  public void delete(String name) throws IOException {
    for (Map<String, Item> block : files(name).values()) {
      for (Item file : block.values()) {
        bucket.delete(file.key());
      }
    }
    bucket.delete(folderOf(name) + ExemplarFile.NAME);
    bucket.delete(keyOf(name));
  }

  @Override
  public String toString() {
    return bucket.toString();
  }
}
