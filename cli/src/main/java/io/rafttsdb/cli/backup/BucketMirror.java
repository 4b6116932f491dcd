package io.rafttsdb.cli.backup;

import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.command.TemporaryDirectory;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.node.backup.BackupDescription;
import io.rafttsdb.node.backup.ObjectBackups;
import io.rafttsdb.node.bucket.Bucket;
import io.rafttsdb.node.bucket.Bucket.Item;
import io.rafttsdb.node.bucket.ObjectStore;
import io.rafttsdb.node.config.BucketAddress;
import io.rafttsdb.node.text.CountedInput;
import io.rafttsdb.storage.backup.BackupDirectory;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.regex.Pattern;

/**
 * Blocks of a bucket as a temporary directory. The small files that describe them are all there
 * from the start.
 */
final class BucketMirror implements BlockSupply {

  private static final String ULID = "[0-9A-Z]{26}";

  /** What an import reads of a bucket of Thanos, or of one with a folder for each tenant. */
  private static final Pattern WANTED =
      Pattern.compile(
          "((?!\\.{1,2}/)[^/\\x00]+/)?("
              + ULID
              + "/(index|meta\\.json|tombstones|deletion-mark\\.json|chunks/[0-9]{6})|markers/(tenant|"
              + ULID
              + ")-deletion-mark\\.json|bucket-index\\.json\\.gz|raft-tsdb\\.json)|"
              + SourceBlock.TENANT_MARKS
              + "/(?!\\.{1,2}/)[^/\\x00]+/tenant-deletion-mark\\.json");

  private static final Pattern LARGE = Pattern.compile("/(index|chunks/[0-9]{6})$");

  private final ObjectStore bucket;
  private final TemporaryDirectory scratch;
  private final Path directory;

  /** For each block, its large files. */
  private final Map<Path, Map<Path, Item>> blocks = new HashMap<>();

  private final Set<Path> held = new HashSet<>();

  /** Saves a restore, which verifies all blocks before it sends one, the second download. */
  private boolean keepsAll;

  private BucketMirror(ObjectStore bucket, Path scratchParent, String name) throws IOException {
    this.bucket = bucket;
    this.scratch = new TemporaryDirectory(scratchParent);
    this.directory = scratch.directory(name);
  }

  static BucketMirror ofBackup(
      ObjectBackups store, String name, BackupDescription backup, Path scratch) throws IOException {
    BucketMirror mirror = new BucketMirror(store.bucket(), scratch, name);
    Files.write(mirror.directory.resolve(BackupDirectory.DESCRIPTION), backup.toBytes());
    for (Map.Entry<Ulid, Map<String, Item>> block : store.objects(name, backup).entrySet()) {
      for (Map.Entry<String, Item> file : block.getValue().entrySet()) {
        mirror.add(block.getKey() + "/" + file.getKey(), file.getValue());
      }
    }
    long bytes = mirror.blocks.keySet().stream().mapToLong(mirror::sizeOf).sum();
    mirror.keepsAll = bytes < Files.getFileStore(scratch).getUsableSpace() / 4;
    return mirror;
  }

  /**
   * The directory's path ends like the address, whose last segments may name a tenant and a block.
   */
  static BucketMirror ofBlocks(
      Bucket bucket, BucketAddress address, Path scratch, Progress progress) throws IOException {
    BucketMirror mirror =
        new BucketMirror(bucket, scratch, address.bucket() + "/" + address.prefix());
    String name = address.name();
    String block = Ulid.isUlid(name) ? name + "/" : "";
    List<Item> wanted = new ArrayList<>();
    progress.step("listing " + bucket);
    bucket.forEach(
        "",
        item -> {
          if (WANTED.matcher(block + item.key()).matches()) {
            wanted.add(item);
          }
        });
    for (Item item : wanted) {
      progress.step("reading " + item.key());
      mirror.add(item.key(), item);
    }
    if (!name.isEmpty() && block.isEmpty()) {
      mirror.addMarkOfTenant(address, progress);
    }
    return mirror;
  }

  /** If the address is that of a tenant, its mark lies outside. */
  private void addMarkOfTenant(BucketAddress address, Progress progress) throws IOException {
    String key = SourceBlock.TENANT_MARKS + "/" + address.name() + "/tenant-deletion-mark.json";
    try (Bucket above = new Bucket(address.parent())) {
      if (above.list(key).isEmpty()) {
        return;
      }
    } catch (IOException e) {
      progress.say(
          "warning: can't tell whether Cortex has deleted this tenant: " + CommandErrors.text(e));
      return;
    }
    Path mark = directory.resolveSibling(key);
    Files.createDirectories(mark.resolveSibling(""));
    Files.createFile(mark);
  }

  private void add(String name, Item item) throws IOException {
    Path file = directory.resolve(name);
    Files.createDirectories(file.resolveSibling(""));
    Path block = Path.of(LARGE.matcher(file.toString()).replaceFirst(""));
    if (block.equals(file)) {
      download(item, file, _ -> {});
    } else {
      blocks.computeIfAbsent(block, _ -> new TreeMap<>()).put(file, item);
    }
  }

  private void download(Item item, Path file, LongConsumer progress) throws IOException {
    try (InputStream in = new CountedInput(bucket.open(item), progress)) {
      Files.copy(in, file, StandardCopyOption.REPLACE_EXISTING);
    }
  }

  @Override
  public Path directory() {
    return directory;
  }

  private Map<Path, Item> filesOf(Path block) {
    return blocks.getOrDefault(block, Map.of());
  }

  @Override
  public long sizeOf(Path block) {
    return filesOf(block).values().stream().mapToLong(Item::sizeBytes).sum();
  }

  @Override
  public void hold(List<Path> wanted, Progress progress) throws IOException {
    Map<Path, Item> files = new TreeMap<>();
    wanted.forEach(block -> files.putAll(filesOf(block)));
    holdFiles(files, progress);
  }

  @Override
  public void holdIndex(Path block, Progress progress) throws IOException {
    Map<Path, Item> files = new TreeMap<>(filesOf(block));
    files.keySet().retainAll(Set.of(block.resolve("index")));
    holdFiles(files, progress);
  }

  private void holdFiles(Map<Path, Item> files, Progress progress) throws IOException {
    for (Path file : List.copyOf(held)) {
      if (files.remove(file) == null && !keepsAll) {
        held.remove(file);
        Files.delete(file);
      }
    }
    long sizeBytes = files.values().stream().mapToLong(Item::sizeBytes).sum();
    if (sizeBytes > Files.getFileStore(directory).getUsableSpace()) {
      throw new FileSystemException(
          scratch.path().toString(),
          null,
          "no room for blocks of "
              + Humanize.bytes(sizeBytes)
              + ". Name a larger directory with --scratch");
    }
    AtomicLong done = new AtomicLong();
    for (Map.Entry<Path, Item> file : files.entrySet()) {
      download(
          file.getValue(),
          file.getKey(),
          bytes ->
              progress.step(
                  "downloading "
                      + Humanize.bytes(sizeBytes)
                      + ", "
                      + 100 * done.addAndGet(bytes) / Math.max(1, sizeBytes)
                      + " %"));
      held.add(file.getKey());
    }
  }

  @Override
  public void close() {
    scratch.close();
  }
}
