package io.rafttsdb.storage.shard;

import io.rafttsdb.storage.api.BlockFile;
import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.api.RemoteShard;
import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.BlockChecksum;
import io.rafttsdb.storage.file.ChannelFile;
import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.FilePull.Progress;
import io.rafttsdb.storage.shard.part.BlockFiles;
import io.rafttsdb.storage.shard.part.PartStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Downloads blocks from other nodes, trying them in order. A partial download is resumed, even
 * after a restart or from another node, since all nodes have the same bytes. A block counts only
 * when all its bytes were checked against the checksum that a majority agreed on; on a mismatch it
 * is deleted and requested from the next node, since there is no telling which byte is wrong.
 *
 * <pre>
 *   incoming/&lt;ULID&gt;-&lt;checksum&gt;.partial/   being pulled
 *   incoming/&lt;ULID&gt;-&lt;checksum&gt;.linked/    a former replica's, being checked
 *   incoming/&lt;ULID&gt;-&lt;checksum&gt;/           complete, checked and forced
 * </pre>
 *
 * <p>Thread-safe. A second download of a block waits for the first.
 */
public final class BlockPuller {
  private static final Logger LOG = LoggerFactory.getLogger(BlockPuller.class);

  private static final String PARTIAL = ".partial";
  private static final String LINKED = ".linked";
  private static final long META_BYTES_MAX = 16 << 20;

  // The other files of a snapshot are downloaded with the same means.
  public final Path incoming;
  public final PartStore store;
  public final FilePull files;
  public final Disk disk;
  private final LongConsumer beforeRead;
  private final Optional<Path> formerBlocks;

  /** The former blocks that were not intact, so that each is read only once. */
  private final Set<Ulid> unusable = ConcurrentHashMap.newKeySet();

  /** Guarded by this, so that a download never begins while it is being deleted. */
  private final Set<Ulid> pulling = new HashSet<>();

  public final LongAdder pulled = new LongAdder();
  public final LongAdder verifiedBytes = new LongAdder();
  public final LongAdder wrongBytes = new LongAdder(); // blocks that failed verification

  /**
   * {@code incoming} and the blocks of a former replica must be on the store's file system. {@code
   * beforeRead} paces verification.
   */
  public BlockPuller(
      Path incoming,
      Optional<Path> formerBlocks,
      PartStore store,
      FilePull files,
      LongConsumer beforeRead,
      Disk disk) {
    this.incoming = incoming;
    this.formerBlocks = formerBlocks;
    this.store = store;
    this.files = files;
    this.beforeRead = beforeRead.andThen(verifiedBytes::add);
    this.disk = disk;
  }

  /**
   * Downloads a block into the store, first quarantining a copy that differs. Peers are tried in
   * order; if all fail, the partial download is kept for the next attempt.
   */
  public void pull(Ulid ulid, BlockFacts facts, List<RemoteShard> peers)
      throws IOException, InterruptedException {
    begin(ulid);
    try {
      // The entry of an import may arrive while this node is still fetching its block.
      if (isInStore(ulid, facts.checksum())) {
        return;
      }
      if (!isFetchedOrReused(ulid, facts.checksum())) {
        download(ulid, facts.checksum(), facts.sizeBytes(), peers);
      }
      adopt(ulid, facts.checksum());
    } finally {
      end(ulid);
    }
  }

  private boolean isInStore(Ulid ulid, Digest checksum) throws IOException {
    try {
      return store.has(ulid) && checksumOf(store.directory().of(ulid)).equals(checksum);
    } catch (IOException e) {
      if (Thread.currentThread().isInterrupted()) {
        throw e;
      }
      LOG.warn("the local copy of block {} can't be read: {}", ulid, FailureText.of(e));
      return false;
    }
  }

  /** Moves a fetched block into the store, unless a {@link #pull} has put it there. */
  public void adopt(Ulid ulid, Digest checksum) throws IOException {
    if (!moveIntoStore(ulid, checksum) && !isInStore(ulid, checksum)) {
      throw new IOException("the download of block " + ulid + " was used or deleted meanwhile");
    }
  }

  private synchronized boolean moveIntoStore(Ulid ulid, Digest checksum) throws IOException {
    if (!Files.exists(complete(ulid, checksum))) {
      return false;
    }
    if (store.has(ulid)) {
      store.quarantine(ulid, "replaced");
    }
    store.adopt(ulid, complete(ulid, checksum));
    return true;
  }

  /**
   * Downloads, verifies and forces a block outside the store, unless the store has it by now. The
   * size excludes meta.json.
   */
  public void fetch(Ulid ulid, Digest checksum, long sizeBytes, List<RemoteShard> peers)
      throws IOException, InterruptedException {
    begin(ulid);
    try {
      if (!isInStore(ulid, checksum) && !isFetchedOrReused(ulid, checksum)) {
        download(ulid, checksum, sizeBytes, peers);
      }
    } finally {
      end(ulid);
    }
  }

  /**
   * Fails unless the block fits beside the whole reserve, of which only a repair may take a part.
   */
  public void requireRoom(Ulid ulid, Digest checksum, long sizeBytes) throws IOException {
    files.requireRoom("block " + ulid, bytesToFetch(ulid, checksum, sizeBytes), 0, 0);
  }

  /** How much {@link #fetch} would still download. A former replica's intact block is taken now. */
  public long bytesToFetch(Ulid ulid, Digest checksum, long sizeBytes) throws IOException {
    if (!tryBegin(ulid)) {
      return 0;
    }
    try {
      return isFetchedOrReused(ulid, checksum)
          ? 0
          : Math.max(0, sizeBytes - BlockFiles.bytesIn(partial(ulid, checksum)));
    } finally {
      end(ulid);
    }
  }

  private boolean isFetchedOrReused(Ulid ulid, Digest checksum) throws IOException {
    if (Files.exists(complete(ulid, checksum))) {
      return true;
    }
    Path former = formerBlocks.map(blocks -> blocks.resolve(ulid.toString())).orElse(null);
    if (former == null || unusable.contains(ulid) || !Files.isDirectory(former)) {
      return false;
    }
    // Not the partial download, which would be resumed by appending to the former files.
    Path linked = incoming.resolve(ulid + "-" + checksum + LINKED);
    try {
      disk.createIfMissing(incoming);
      disk.delete(linked);
      BlockFiles.link(disk, former, linked);
      BlockFiles.complete(disk, linked);
      if (!checksumOf(linked).equals(checksum)) {
        throw new IOException("its checksum is not the majority's");
      }
      disk.rename(linked, complete(ulid, checksum));
      disk.forceDirectory(incoming);
      LOG.info("reused block {} from {}", ulid, former);
      return true;
    } catch (IOException e) {
      if (Thread.currentThread().isInterrupted()) {
        throw e;
      }
      LOG.warn("{} can't be reused, so it is downloaded: {}", former, FailureText.of(e));
      unusable.add(ulid);
      disk.delete(linked);
      return false;
    }
  }

  private Path partial(Ulid ulid, Digest checksum) {
    return incoming.resolve(ulid + "-" + checksum + PARTIAL);
  }

  private synchronized boolean tryBegin(Ulid ulid) {
    return pulling.add(ulid);
  }

  private synchronized void begin(Ulid ulid) throws InterruptedException {
    while (!tryBegin(ulid)) {
      wait();
    }
  }

  private synchronized void end(Ulid ulid) {
    pulling.remove(ulid);
    notifyAll();
  }

  /** Deletes a download of a block, unless that block is being pulled. */
  synchronized void deleteIfIdle(Ulid ulid, Path download) throws IOException {
    if (!pulling.contains(ulid)) {
      disk.delete(download);
    }
  }

  public void deleteDownloadsUnless(Predicate<Ulid> isWanted) throws IOException {
    for (Path download : BlockFiles.listIfExists(incoming)) {
      Optional<Ulid> unwanted = blockOf(download).filter(isWanted.negate());
      if (unwanted.isPresent()) {
        deleteIfIdle(unwanted.get(), download);
      }
    }
  }

  /** Empty for the other entries of {@link #incoming}. */
  static Optional<Ulid> blockOf(Path download) {
    String name = String.valueOf(download.getFileName());
    return Optional.of(name.substring(0, Math.min(Ulid.LENGTH, name.length())))
        .filter(Ulid::isUlid)
        .map(Ulid::parse);
  }

  /** Deletes a fetched block that will not be adopted. */
  public void discard(Ulid ulid, Digest checksum) throws IOException {
    deleteIfIdle(ulid, complete(ulid, checksum));
  }

  private Path complete(Ulid ulid, Digest checksum) {
    return incoming.resolve(ulid + "-" + checksum);
  }

  private void download(Ulid ulid, Digest checksum, long sizeBytes, List<RemoteShard> peers)
      throws IOException, InterruptedException {
    Path complete = complete(ulid, checksum);

    disk.createIfMissing(incoming);
    Path partial = partial(ulid, checksum);
    IOException failure = new IOException("block " + ulid + ": no other node to download it from");
    for (RemoteShard peer : peers) {
      try {
        if (!fetchFrom(peer, ulid, sizeBytes, partial).equals(Optional.of(checksum))) {
          check(peer, checksum, partial);
        }
        disk.rename(partial, complete);
        disk.forceDirectory(incoming);
        pulled.increment();
        LOG.info("pulled block {} from {}", ulid, peer.name());
        return;
      } catch (IOException e) {
        LOG.warn("failed to download block {} from {}: {}", ulid, peer.name(), FailureText.of(e));
        e.addSuppressed(failure);
        failure = e;
      }
    }
    throw failure;
  }

  /**
   * Returns the checksum if the whole block was downloaded in one go. Each piece is then read back
   * and hashed while it is in the page cache, which spares a second pass over the disk.
   */
  private Optional<Digest> fetchFrom(RemoteShard peer, Ulid ulid, long sizeBytes, Path partial)
      throws IOException, InterruptedException {
    List<BlockFile> listed = peer.blockFiles(ulid);
    requireValidListing(peer, listed, sizeBytes);
    boolean isFromStart = !Files.exists(partial) && listed.getFirst().name().equals(Block.META);
    Optional<BlockChecksum> checksum = Optional.empty();
    for (BlockFile file : listed) {
      Path target = partial.resolve(file.name());
      files.pull(
          target,
          file.sizeBytes(),
          offset -> peer.openBlockFile(ulid, file.name(), offset),
          checksum.map(sum -> hashing(sum, file, target)).orElse(Progress.IGNORED));
      if (isFromStart && file.name().equals(Block.META)) {
        checksum = beginChecksum(partial);
      }
    }
    deleteOthers(partial, listed);
    BlockFiles.complete(disk, partial);
    disk.forceDirectory(partial.resolve(Block.CHUNKS));
    disk.forceDirectory(partial);
    return checksum.map(sum -> Digest.of(sum.finish()));
  }

  /** Empty if meta.json is damaged, which {@link #check} then reports. */
  private static Optional<BlockChecksum> beginChecksum(Path partial) throws IOException {
    try {
      return Optional.of(new BlockChecksum(Block.readMeta(partial)));
    } catch (CorruptFile e) {
      return Optional.empty();
    }
  }

  private Progress hashing(BlockChecksum checksum, BlockFile file, Path target) {
    checksum.begin(file.name(), file.sizeBytes());
    byte[] piece = new byte[(int) Math.min(FilePull.PIECE_BYTES, file.sizeBytes())];
    return (channel, offset, length) -> {
      new ChannelFile(target, channel, offset + length, beforeRead).read(offset, piece, 0, length);
      checksum.add(piece, length);
    };
  }

  private static void requireValidListing(RemoteShard peer, List<BlockFile> listed, long sizeBytes)
      throws IOException {
    boolean eachOnce = listed.stream().map(BlockFile::name).distinct().count() == listed.size();
    boolean metaIsSmall =
        listed.stream()
            .anyMatch(file -> file.name().equals(Block.META) && file.sizeBytes() <= META_BYTES_MAX);
    boolean hasSegments = listed.stream().anyMatch(file -> file.name().startsWith(Block.CHUNKS));
    long bytes = BlockFiles.countedBytes(listed);
    if (!eachOnce || !metaIsSmall || !hasSegments || bytes != sizeBytes) {
      throw new IOException(
          peer.name() + " lists " + listed + ", expected a block of " + sizeBytes + " bytes");
    }
  }

  /** Deletes files that only a previously tried peer listed. */
  private void deleteOthers(Path partial, List<BlockFile> listed) throws IOException {
    TreeSet<Path> wanted = new TreeSet<>();
    listed.forEach(file -> wanted.add(partial.resolve(file.name())));
    for (Path file : BlockFiles.walk(partial, Files::isRegularFile)) {
      if (!wanted.contains(file)) {
        disk.delete(file);
      }
    }
  }

  /** Verifies a download and deletes it on failure: the bad byte and its sender are unknown. */
  private void check(RemoteShard peer, Digest checksum, Path partial)
      throws IOException, InterruptedException {
    IOException wrong;
    try {
      Digest found = checksumOf(partial);
      if (found.equals(checksum)) {
        return;
      }
      wrong =
          new IOException(
              String.format(
                  Locale.ROOT,
                  "the downloaded block (last source: %s) has checksum %s, expected %s",
                  peer.name(),
                  found,
                  checksum));
    } catch (IOException e) {
      wrong = e;
    }
    if (Thread.interrupted()) {
      throw new InterruptedException("interrupted while verifying a downloaded block");
    }
    wrongBytes.increment();
    disk.delete(partial);
    throw wrong;
  }

  /** Computes a local block's checksum, at the rate used for verifying downloads. */
  public Digest checksumOf(Path directory) throws IOException {
    return BlockFiles.checksum(directory, beforeRead);
  }
}
