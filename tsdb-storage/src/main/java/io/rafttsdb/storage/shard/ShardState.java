package io.rafttsdb.storage.shard;

import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.head.ChunkSalvage;
import io.rafttsdb.storage.head.ChunkStore;
import io.rafttsdb.storage.head.DetachedHead;
import io.rafttsdb.storage.head.Head;
import io.rafttsdb.storage.head.HeadQuerier;
import io.rafttsdb.storage.head.ImageReader;
import io.rafttsdb.storage.head.ImmutableHead;
import io.rafttsdb.storage.head.Rewinding;
import io.rafttsdb.storage.head.Sealing;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.part.Blocks;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state of an open shard: its Head, with the blocks that queries read beside it. The
 * {@code Shard} and the background work share one such object, whose content a snapshot replaces at
 * once.
 */
public final class ShardState implements Closeable {

  /** Names in a snapshot's directory. */
  public static final String IMAGE_NAME = "head";

  public static final String CHUNKS_NAME = "chunks_head";

  private final Disk disk;
  private volatile Content content;

  /** Null if full chunks stay in memory. */
  private final @Nullable ChunksHead chunks;

  /**
   * Makes the next Head from its index, if the entry being applied replaces the present one. Owned
   * by the apply thread.
   */
  private @Nullable LongFunction<Head> successor;

  /** Heads that were replaced, until their files are deleted, which apply must not wait for. */
  private final Queue<Head> retired = new ConcurrentLinkedQueue<>();

  /** The immutable heads of those, until this node has their blocks. Queries don't read them. */
  private final Map<Ulid, RetiredPart> retiredParts = new ConcurrentHashMap<>();

  private record RetiredPart(Head owner, ImmutableHead part) {}

  private record Content(Head head, ShardQuerier queries) {}

  private ShardState(Head head, Blocks blocks, @Nullable ChunksHead chunks) {
    this.content = new Content(head, new ShardQuerier(new HeadQuerier(head), blocks));
    this.chunks = chunks;
    this.disk = chunks == null ? new LocalDisk() : chunks.disk();
  }

  /** An empty state that keeps its full chunks in memory. */
  public static ShardState empty(Blocks blocks) {
    return new ShardState(new Head(), blocks, null);
  }

  /** An empty state that flushes full chunks to disk. */
  public static ShardState empty(ChunksHead chunks, Blocks blocks) throws IOException {
    return new ShardState(new Head(chunks.empty()), blocks, chunks);
  }

  /** Loads a self-contained image; all but the blocks stays in memory. */
  public static ShardState load(Path imageFile, Blocks blocks) throws IOException {
    return new ShardState(ImageReader.read(imageFile), blocks, null);
  }

  /**
   * Loads a snapshot's directory. Its files stay; chunk files, if it has any, are hard-linked. On
   * {@link CorruptFile} the snapshot is damaged: fetch another.
   */
  public static ShardState load(Path snapshot, ChunksHead chunks, Blocks blocks)
      throws IOException {
    return load(snapshot, null, chunks, blocks);
  }

  /** The same without reading the image again, if its Head is given. */
  public static ShardState load(
      Path snapshot, @Nullable DetachedHead loaded, ChunksHead chunks, Blocks blocks)
      throws IOException {
    ChunkStore store = chunks.restored(snapshot.resolve(CHUNKS_NAME));
    try {
      Path image = snapshot.resolve(IMAGE_NAME);
      Head head =
          loaded != null && loaded.isAttachable()
              ? loaded.attach(image, store)
              : ImageReader.read(image, store);
      return new ShardState(head, blocks, chunks);
    } catch (Throwable e) {
      store.close();
      throw e;
    }
  }

  /**
   * Loads the image in a snapshot's directory without its chunk files. Throws unless it has this
   * state hash.
   */
  public static DetachedHead check(Path snapshot, String stateHash, ChunksHead chunks)
      throws IOException {
    try (ChunkStore store = chunks.empty()) {
      DetachedHead head = ImageReader.detached(snapshot.resolve(IMAGE_NAME), store);
      String found = HexFormat.of().formatHex(head.stateHash());
      if (!found.equals(stateHash)) {
        throw new IOException(
            "the snapshot "
                + snapshot
                + " has the state hash "
                + found
                + " when it is loaded, expected "
                + stateHash
                + ": check this node's disk and memory");
      }
      return head;
    }
  }

  /** Loads an image with those of its full chunks that can still be read, which are copied. */
  public static ShardState salvage(
      Path imageFile, ChunkSalvage salvage, ChunksHead chunks, Blocks blocks) throws IOException {
    ChunkStore store = chunks.empty();
    try {
      return new ShardState(ImageReader.salvage(imageFile, store, salvage), blocks, chunks);
    } catch (Throwable e) {
      store.close();
      throw e;
    }
  }

  /** For the apply thread, and for those methods of the Head that allow any thread. */
  public Head head() {
    return content.head;
  }

  /** The Head as of the last published entry. */
  public HeadQuerier published() {
    return content.queries.head();
  }

  public ShardQuerier queries() {
    return content.queries;
  }

  /** As of the last published entry. */
  public Manifest manifest() {
    return published().manifest();
  }

  /** Whether a built part can be neither read nor rebuilt from this Head and these blocks. */
  public boolean isMissing(ManifestPart part, Predicate<Ulid> hasBlock) {
    Predicate<Ulid> isHere = ulid -> hasImmutableHead(ulid) || hasBlock.test(ulid);
    boolean isRebuildable =
        !part.parents().isEmpty()
            && part.parents().stream().allMatch(parent -> isHere.test(parent.ulid()));
    return part.isBuilt() && !isRebuildable && !isHere.test(part.ulid());
  }

  public boolean hasImmutableHead(Ulid ulid) {
    return published().parts().stream().anyMatch(each -> each.range().ulid().equals(ulid));
  }

  /** What a block can be built from, which may be a part of a replaced Head. Any thread. */
  Optional<ImmutableHead> toBuildFrom(Ulid ulid) {
    return published().parts().stream()
        .filter(each -> each.range().ulid().equals(ulid))
        .findFirst()
        .or(() -> Optional.ofNullable(retiredParts.get(ulid)).map(RetiredPart::part));
  }

  /** Lets go of an immutable head whose block is here. Any thread. */
  void forget(Ulid ulid) {
    head().forget(ulid);
    retiredParts.remove(ulid);
  }

  public Disk disk() {
    return disk;
  }

  /** Makes {@link #publish} replace the sealed Head by one without series. */
  public void release() {
    successor = new Sealing(head())::released;
  }

  /** Makes {@link #publish} replace the Head by one that continues from the given time. */
  public void rewind(long nowMs) {
    successor = index -> new Rewinding(head()).rewound(nowMs, emptyStore(), index);
  }

  private ChunkStore emptyStore() {
    return chunks == null ? ChunkStore.MEMORY : chunks.unwritten();
  }

  /** Ends a log entry, and makes its changes visible atomically. */
  public void publish(long index) {
    Content before = content;
    LongFunction<Head> next = successor;
    if (next == null) {
      before.head.publish(index);
      return;
    }
    successor = null;
    Head rest = next.apply(index);
    for (ImmutableHead part : before.queries.head().parts()) {
      retiredParts.put(part.range().ulid(), new RetiredPart(before.head, part));
    }
    content = new Content(rest, new ShardQuerier(new HeadQuerier(rest), before.queries.blocks()));
    retired.add(before.head);
  }

  /** As {@link Head#flushChunks}; it also deletes the chunk files of a replaced Head. */
  public int flushChunks() throws IOException {
    if (!retired.isEmpty()) {
      retiredParts.keySet().removeIf(ulid -> !manifest().blocks().contains(ulid));
      closeRetired();
    }
    return head().flushChunks();
  }

  private void closeRetired() throws IOException {
    for (Head head : List.copyOf(retired)) {
      if (retiredParts.values().stream().noneMatch(each -> each.owner.equals(head))
          && retired.remove(head)) {
        head.close();
      }
    }
  }

  /** Takes over the content of another state, which must not be used or closed afterwards. */
  public void install(ShardState loaded) throws IOException {
    Content replaced = content;
    content = loaded.content;
    replaced.head.close();
  }

  /** Closes and deletes the head chunk files. Blocks are closed by their owner. Idempotent. */
  @Override
  public void close() throws IOException {
    content.head.close();
    retiredParts.clear();
    closeRetired();
  }
}
