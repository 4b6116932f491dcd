package io.rafttsdb.node.backup;

import io.rafttsdb.node.backup.ClusterObjects.Folder;
import io.rafttsdb.node.bucket.Bucket;
import io.rafttsdb.node.bucket.Bucket.Item;
import io.rafttsdb.storage.BackupBlock;
import io.rafttsdb.storage.BackupDirectory;
import io.rafttsdb.storage.BackupTurn.BackupSource;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Backups in a bucket, which share blocks of equal checksums (docs/format/bucket.md).
 *
 * @param scratch a directory, or a name in one, where a dense block is converted
 * @param random names the writers
 */
public record BucketStore(Bucket bucket, Path scratch, RandomGenerator random)
    implements BackupStore {

  private static final String BACKUPS = "backups/";
  private static final String JSON = ".json";
  private static final Pattern DESCRIPTION =
      Pattern.compile(BACKUPS + BackupDirectory.BACKUP + Pattern.quote(JSON));

  static String keyOf(String name) {
    return BACKUPS + name + JSON;
  }

  @Override
  public List<String> names() throws IOException {
    List<Item> found = new ArrayList<>();
    bucket.forEach(
        BACKUPS,
        item -> {
          if (DESCRIPTION.matcher(item.key()).matches()) {
            found.add(item);
          }
        });
    found.sort(
        Comparator.comparing((Item item) -> item.key().substring(0, item.key().indexOf('-')))
            .thenComparing(Item::modified)
            .thenComparing(Item::key));
    return found.reversed().stream()
        .map(item -> item.key().substring(BACKUPS.length()).replace(JSON, ""))
        .toList();
  }

  @Override
  public BackupDescription description(String name) throws IOException {
    Item item =
        bucket.list(keyOf(name)).stream()
            .filter(each -> each.key().equals(keyOf(name)))
            .findFirst()
            .orElseThrow(() -> new NoSuchFileException(placeOf(name)));
    try (InputStream in = bucket.open(item)) {
      return BackupDescription.parse(in.readNBytes(BackupDescription.BYTES_MAX));
    }
  }

  /** The objects of a backup's complete blocks, by their names in a block's directory. */
  public Map<Ulid, Map<String, Item>> objects(String name, BackupDescription backup)
      throws IOException {
    ClusterObjects objects = new ClusterObjects(bucket, backup.clusterId());
    Map<String, Item> tombstones = new HashMap<>();
    objects.forEachPin(name, pin -> tombstones.put(pin.checksum(), pin.item()));
    Map<String, List<Folder>> folders =
        objects.folders("").stream().collect(Collectors.groupingBy(Folder::checksum));
    Map<Ulid, Map<String, Item>> blocks = new HashMap<>();
    for (BackupBlock block : backup.blocks()) {
      String checksum = ClusterObjects.checksumOf(block);
      Item pin = tombstones.get(checksum);
      Optional<Folder> folder = toRead(folders.getOrDefault(checksum, List.of()), block);
      if (pin != null && folder.isPresent()) {
        Map<String, Item> files = new TreeMap<>(folder.get().files());
        files.remove(ClusterObjects.ABANDONED);
        files.put(ClusterObjects.TOMBSTONES, pin);
        blocks.put(block.ulid(), files);
      }
    }
    return blocks;
  }

  /**
   * Makes the next backup that has this block upload it again; all backups then read that copy.
   * Deletes nothing.
   */
  public void markDamaged(BackupDescription backup, BackupBlock block) throws IOException {
    Optional<Folder> read =
        toRead(
            new ClusterObjects(bucket, backup.clusterId())
                .folders(ClusterObjects.checksumOf(block)),
            block);
    if (read.isPresent()) {
      bucket.put(read.get().prefix() + ClusterObjects.ABANDONED, new byte[0]);
    }
  }

  private static Optional<Folder> toRead(List<Folder> folders, BackupBlock block) {
    return folders.stream()
        .filter(each -> each.holds(block))
        .min(Comparator.comparing(Folder::isAbandoned));
  }

  @Override
  public List<Ulid> missing(String name, BackupDescription backup) throws IOException {
    Set<Ulid> complete = objects(name, backup).keySet();
    return backup.blocks().stream()
        .map(BackupBlock::ulid)
        .filter(block -> !complete.contains(block))
        .toList();
  }

  @Override
  public BackupSource source(String name, BackupDescription backup) throws IOException {
    Map<Ulid, Map<String, Item>> blocks = objects(name, backup);
    return new BackupSource() {
      @Override
      public Map<String, Long> files(Ulid block) {
        Map<String, Long> sizes = new TreeMap<>();
        blocks
            .getOrDefault(block, Map.of())
            .forEach((file, item) -> sizes.put(file, item.sizeBytes()));
        return sizes;
      }

      @Override
      public InputStream open(Ulid block, String file) throws IOException {
        Item item = blocks.getOrDefault(block, Map.of()).get(file);
        if (item == null) {
          throw new NoSuchFileException(placeOf(name) + "/" + block + "/" + file);
        }
        return bucket.open(item);
      }
    };
  }

  @Override
  public Map<String, String> heartbeats(String cluster) throws IOException {
    return new ClusterObjects(bucket, cluster).turns();
  }

  /** Each writer announces itself and then looks for others, so two that collide both step back. */
  @Override
  public Optional<Copying> claim(String cluster, Set<String> silent, LongConsumer beforeRead)
      throws IOException {
    ClusterObjects objects = new ClusterObjects(bucket, cluster);
    if (!silent.containsAll(objects.turns().keySet())) {
      return Optional.empty();
    }
    for (String turn : silent) {
      objects.endTurn(turn);
    }
    String writer = HexFormat.of().toHexDigits(random.nextLong());
    BucketUpload upload = new BucketUpload(this, objects, writer, beforeRead);
    bucket.put(objects.turnKey(writer), new byte[0]);
    if (!Set.of(objects.turnKey(writer)).containsAll(objects.turns().keySet())) {
      upload.breakOff();
      return Optional.empty();
    }
    return Optional.of(upload);
  }

  @Override
  public void delete(String cluster, List<String> names) throws IOException {
    BucketSweep sweep = new BucketSweep(this, new ClusterObjects(bucket, cluster));
    for (String name : names) {
      bucket.delete(keyOf(name));
      sweep.unpin(name);
    }
    sweep.run();
  }

  @Override
  public void close() {
    bucket.close();
  }

  @Override
  public String toString() {
    return bucket.toString();
  }
}
