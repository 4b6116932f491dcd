package io.rafttsdb.node.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.backup.ClusterObjects.Folder;
import io.rafttsdb.node.bucket.Bucket.Item;
import io.rafttsdb.node.bucket.BucketFailure;
import io.rafttsdb.node.bucket.ObjectStore;
import io.rafttsdb.node.text.CountedInput;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.backup.BackupDirectory;
import io.rafttsdb.storage.backup.BackupSource;
import io.rafttsdb.storage.backup.ExemplarFile;
import io.rafttsdb.storage.backup.LocalSource;
import io.rafttsdb.storage.model.Ulid;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes one backup to a bucket. Each block is pinned before it is looked for: see {@link
 * BucketSweep}.
 */
final class BucketUpload implements BackupStore.Copying {

  private static final Logger log = LoggerFactory.getLogger(BucketUpload.class);

  private static final int RECEIPT_BYTES_MAX = 64 << 10;

  private final BucketStore store;
  private final ObjectStore bucket;
  private final ClusterObjects objects;
  private final String writer;
  private final LongConsumer beforeRead;
  private final AtomicLong copiedBytes = new AtomicLong();

  // Guarded by this, so that no heartbeat outlives the turn.
  private long beats;
  private boolean isOver;

  BucketUpload(BucketStore store, ClusterObjects objects, String writer, LongConsumer beforeRead) {
    this.store = store;
    this.bucket = store.bucket();
    this.objects = objects;
    this.writer = writer;
    this.beforeRead = beforeRead;
  }

  @Override
  public synchronized void beat(Instant now) throws IOException {
    if (!isOver) {
      bucket.put(
          objects.turnKey(writer) + ClusterObjects.BEAT, Long.toString(++beats).getBytes(UTF_8));
    }
  }

  @Override
  public void add(
      String name, BackupBlock block, BackupSource source, Optional<BackupStore.Earlier> earlier)
      throws IOException {
    source.checkTombstones(block.ulid());
    copy(block, ClusterObjects.TOMBSTONES, source, objects.pinKey(name, block));
    List<Folder> folders = usableFolders(block);
    if (folders.stream().anyMatch(folder -> folder.holds(block))) {
      return;
    }
    Optional<Folder> begun = folders.stream().filter(folder -> !folder.isFinished()).findFirst();
    boolean isResumed = begun.isPresent() && upload(block, source, begun.get());
    if (!isResumed && !upload(block, source, objects.newFolder(block, writer))) {
      throw new IOException(
          "block "
              + block.ulid()
              + " has a wrong checksum on the node. Run `raft-tsdb verify`, and check the node's disk");
    }
  }

  @Override
  public void add(String name, ExemplarFile exemplars, BackupSource source) throws IOException {
    exemplars.stream(
        new MeteredSource(source, beforeRead).openExemplars(),
        content -> bucket.put(objects.keyOf(name, exemplars), content, exemplars.sizeBytes()));
    copiedBytes.addAndGet(exemplars.sizeBytes());
  }

  /** Abandons the archived ones, so that readers prefer the copy that replaces them. */
  private List<Folder> usableFolders(BackupBlock block) throws IOException {
    List<Folder> usable = new ArrayList<>();
    for (Folder folder : objects.folders(ClusterObjects.checksumOf(block))) {
      if (folder.isAbandoned()) {
        continue;
      }
      if (isArchived(folder)) {
        log.warn(
            "{} is archived; uploading the block again. Remove the bucket's rule that archives objects",
            bucket.urlOf(folder.prefix()));
        bucket.put(folder.prefix() + ClusterObjects.ABANDONED, new byte[0]);
      } else {
        usable.add(folder);
      }
    }
    return usable;
  }

  private boolean isArchived(Folder folder) throws IOException {
    for (Item file : folder.files().values()) {
      if (bucket.isArchived(file)) {
        return true;
      }
    }
    return false;
  }

  /** Completes a folder, or gives it up and returns false if the checksum is wrong. */
  private boolean upload(BackupBlock block, BackupSource source, Folder folder) throws IOException {
    boolean isIntact =
        block.stream(
            new MeteredSource(new Resumed(bucket, folder, source), beforeRead),
            (file, sizeBytes, content) -> {
              if (!folder.files().containsKey(file)) {
                bucket.put(
                    folder.prefix() + file,
                    new CountedInput(content, copiedBytes::addAndGet),
                    sizeBytes);
              }
            });
    if (isIntact) {
      copy(block, ClusterObjects.META, source, folder.prefix() + ClusterObjects.META);
      log.debug("uploaded block {} to {}", block.ulid(), bucket.urlOf(folder.prefix()));
    } else {
      bucket.put(folder.prefix() + ClusterObjects.ABANDONED, new byte[0]);
      if (folder.files().isEmpty()) {
        discard(block, source, folder);
      }
    }
    return isIntact;
  }

  /** Otherwise each retry with a damaged block would leave another copy of it. */
  private void discard(BackupBlock block, BackupSource source, Folder own) throws IOException {
    for (String file : source.files(block.ulid()).keySet()) {
      bucket.delete(own.prefix() + file);
    }
  }

  /** What an interrupted run has uploaded is read back, since nobody has confirmed its checksum. */
  private record Resumed(ObjectStore bucket, Folder folder, BackupSource rest)
      implements BackupSource {
    @Override
    public Map<String, Long> files(Ulid block) throws IOException {
      return rest.files(block);
    }

    @Override
    public InputStream open(Ulid block, String file) throws IOException {
      Item there = folder.files().get(file);
      return there == null ? rest.open(block, file) : bucket.open(there);
    }
  }

  private void copy(BackupBlock block, String file, BackupSource source, String key)
      throws IOException {
    try (InputStream in = source.open(block.ulid(), file)) {
      bucket.put(key, in, source.files(block.ulid()).getOrDefault(file, 0L));
    }
  }

  @Override
  public Optional<BackupBlock> addConverted(
      String name,
      BackupBlock block,
      BackupSource source,
      Optional<BackupStore.Earlier> earlier,
      BackupStore.Conversions conversions)
      throws IOException {
    BackupBlock.Source origin = block.asSource(source);
    Optional<BackupBlock> converted = reuseConversion(name, origin);
    if (converted.isPresent()) {
      return converted;
    }
    BackupDirectory scratch = ShardFiles.backups(store.scratch());
    Path directory = scratch.begin(writer);
    try {
      try (Closeable _ = conversions.begin()) {
        converted = scratch.fetchConverted(writer, block, source, beforeRead);
      }
      if (converted.isPresent()) {
        add(name, converted.get(), new LocalSource(directory), Optional.empty());
        bucket.put(
            objects.receiptKey(origin, converted.get()),
            BackupDescription.receiptOf(converted.get()));
      }
      return converted;
    } finally {
      scratch.abandon(writer);
    }
  }

  private Optional<BackupBlock> reuseConversion(String name, BackupBlock.Source origin)
      throws IOException {
    for (Item receipt : objects.receipts(ClusterObjects.nameOf(origin)).keySet()) {
      try (InputStream in = bucket.open(receipt)) {
        BackupBlock result = BackupDescription.parseReceipt(in.readNBytes(RECEIPT_BYTES_MAX));
        bucket.put(objects.pinKey(name, result), BackupBlock.noTombstones());
        if (usableFolders(result).stream().anyMatch(folder -> folder.holds(result))) {
          return Optional.of(result);
        }
      } catch (BucketFailure e) {
        throw e;
      } catch (IOException e) {
        log.warn(
            "can't use {}; converting the block again: {}",
            bucket.urlOf(receipt.key()),
            FailureText.of(e));
      }
    }
    return Optional.empty();
  }

  @Override
  public void publish(BackupDescription backup, byte[] description) throws IOException {
    if (!hasTurn()) {
      throw takenOver();
    }
    if (!store.missing(backup.name(), backup).isEmpty()) {
      throw new IOException(
          "objects of the unfinished backup have been deleted or archived; check the bucket's lifecycle rules");
    }
    bucket.put(store.keyOf(backup.name()), description);
    if (!hasTurn()) { // a sweep may have missed the description, and be removing the pins
      bucket.delete(store.keyOf(backup.name()));
      throw takenOver();
    }
    breakOff();
  }

  private boolean hasTurn() throws IOException {
    return objects.turns().containsKey(objects.turnKey(writer));
  }

  private static IOException takenOver() {
    return new IOException(
        "another writer has taken over, since this one's heartbeats did not reach the bucket");
  }

  @Override
  public synchronized void breakOff() throws IOException {
    isOver = true;
    boolean wasInterrupted =
        Thread.interrupted(); // the SDK would send nothing, and the next writer would wait
    try {
      objects.endTurn(objects.turnKey(writer));
    } finally {
      if (wasInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  @Override
  public long copiedBytes() {
    return copiedBytes.get();
  }
}
