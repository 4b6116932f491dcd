package io.rafttsdb.node.backup;

import io.rafttsdb.node.backup.ClusterObjects.Folder;
import io.rafttsdb.node.backup.ClusterObjects.Pin;
import io.rafttsdb.node.bucket.Bucket.Item;
import io.rafttsdb.node.bucket.BucketFailure;
import io.rafttsdb.node.bucket.ObjectStore;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.backup.BackupDirectory;
import io.rafttsdb.storage.backup.ExemplarFile;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.file.Files;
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
import java.util.stream.Stream;

/**
 * Backups in a bucket, which share blocks of equal checksums (docs/format/bucket.md).
 *
 * @param scratch a directory, or a name in one, where a dense block is converted
 * @param random names the writers
 */
public record BucketStore(ObjectStore bucket, Path scratch, RandomGenerator random)
    implements ObjectBackups {

  private static final String BACKUPS = "backups/";
  private static final String JSON = ".json";
  private static final Pattern DESCRIPTION =
      Pattern.compile(BACKUPS + BackupDirectory.BACKUP + Pattern.quote(JSON));

  /** Whether a directory has this layout. */
  public static boolean isCopiedTo(Path directory) throws IOException {
    Path descriptions = directory.resolve(BACKUPS);
    if (!Files.isDirectory(descriptions) || !Files.isReadable(descriptions)) {
      return false;
    }
    try (Stream<Path> files = Files.list(descriptions)) {
      return files.anyMatch(file -> DESCRIPTION.matcher(BACKUPS + file.getFileName()).matches());
    }
  }

  @Override
  public String keyOf(String name) {
    return BACKUPS + name + JSON;
  }

  @Override
  public String keyOf(String name, String cluster, ExemplarFile exemplars) {
    return new ClusterObjects(bucket, cluster).keyOf(name, exemplars);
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
      if (pin != null && folder.isPresent() && bucket.isReadable(pin)) {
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

  private Optional<Folder> toRead(List<Folder> folders, BackupBlock block) throws IOException {
    for (Folder folder :
        folders.stream().sorted(Comparator.comparing(Folder::isAbandoned)).toList()) {
      if (folder.holds(block) && canRead(folder.files().values())) {
        return Optional.of(folder);
      }
    }
    return Optional.empty();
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
    requireDeletes(objects.probeKey());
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

  /** Otherwise one backup would succeed, and its turn would keep all others out. */
  private void requireDeletes(String key) throws IOException {
    deleteProbe(key); // that of a refused attempt, which can't be replaced either
    bucket.put(key, new byte[0]);
    deleteProbe(key);
  }

  private void deleteProbe(String key) throws IOException {
    try {
      bucket.delete(key);
    } catch (BucketFailure e) {
      throw new BucketFailure(
          bucket.toString(),
          "a trial of "
              + String.valueOf(e.getReason())
                  .replaceFirst("\\. .*", "") // without its general advice
              + ". If that lasts: backups need the permission s3:DeleteObject, and a bucket without a retention policy or bucket lock");
    }
  }

  /** Whether a delete of this backup was interrupted, or it is still being made. */
  public boolean hasRemainsOf(String name) throws IOException {
    List<Pin> pins = new ArrayList<>();
    for (String cluster : ClusterObjects.clustersIn(bucket)) {
      new ClusterObjects(bucket, cluster).forEachPin(name, pins::add);
    }
    return !pins.isEmpty();
  }

  /**
   * Sweeps for all clusters, since nobody else finishes an interrupted delete of a former one's.
   */
  @Override
  public void delete(String name) throws IOException {
    boolean wasListed = names().contains(name);
    bucket.delete(keyOf(name));
    for (String cluster : ClusterObjects.clustersIn(bucket)) {
      delete(cluster, wasListed ? List.of(name) : List.of()); // the sweep spares a writer's pins
    }
    if (hasRemainsOf(name)) {
      throw new IOException(
          name
              + " was not deleted: a backup of its cluster is being uploaded, or its writer has died. Try again after that cluster's next backup, or delete its folder below clusters/ if the cluster is gone and you need none of its backups");
    }
  }

  @Override
  public void delete(String cluster, List<String> names) throws IOException {
    new BucketSweep(this, new ClusterObjects(bucket, cluster)).delete(names);
  }

  @Override
  public String toString() {
    return bucket.toString();
  }
}
