package io.rafttsdb.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.WriterVersion;
import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.Block.Lease;
import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.head.ImmutableHead;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.Manifest.OrderedCompaction;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.ChunksHead;
import io.rafttsdb.storage.shard.ShardState;
import io.rafttsdb.storage.shard.compact.Compactor;
import io.rafttsdb.storage.shard.part.PartBuilder;
import io.rafttsdb.storage.shard.part.PartStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;

/** One node of a test: an engine on a directory, whose background work happens when chance says. */
final class ShardNode implements AutoCloseable {

  private final Path directory;
  private final SplittableRandom random;
  private final Map<Ulid, BlockFacts> factsOfAll;
  private final Chunks chunks;
  private long flushedCount;
  private PartStore store;
  private PartBuilder builder;
  private Shard tsdb;

  /** Where a node has its full chunks. */
  enum Chunks {
    IN_MEMORY,
    ON_DISK
  }

  /**
   * @param factsOfAll facts of each block that any node has built, to compare with
   */
  ShardNode(
      Path directory, SplittableRandom random, Map<Ulid, BlockFacts> factsOfAll, Chunks chunks)
      throws IOException {
    this.directory = Files.createDirectories(directory);
    this.random = random;
    this.factsOfAll = factsOfAll;
    this.chunks = chunks;
    Files.createDirectories(blocks());
    openBlocks();
    tsdb =
        switch (chunks) {
          case IN_MEMORY -> Shards.over(store);
          case ON_DISK -> Shards.empty(chunksHead(), store);
        };
  }

  private ChunksHead chunksHead() {
    return SmallChunksHead.in(directory.resolve("chunks_head"));
  }

  /** Files of full chunks that are there. */
  long chunkFileCount() throws IOException {
    return SmallChunksHead.countIn(directory.resolve("chunks_head"));
  }

  /** Chunks that went to disk. */
  long flushedCount() {
    return flushedCount;
  }

  private Path blocks() {
    return directory.resolve("blocks");
  }

  private void openBlocks() throws IOException {
    store = StrictStore.open(blocks());
    builder =
        new PartBuilder(
            store,
            new Compactor(new LocalDisk(), blocks(), bytes -> {}),
            bytes -> {},
            () -> Objects.requireNonNull(tsdb.settings()).blockRangeMs());
  }

  Shard tsdb() {
    return tsdb;
  }

  byte[] stateHash() {
    try (ShardSnapshot state = tsdb.snapshot()) {
      return state.stateHash();
    }
  }

  boolean hasAll(List<Ulid> ulids) {
    return ulids.stream().allMatch(store::has);
  }

  /** Writes a foreign block anew, as an import does before its entry. */
  BlockFacts rewrite(Path foreign, BlockEncoding encoding)
      throws IOException, InterruptedException {
    try (Block open = Block.open(foreign);
        Lease lease = open.acquire()) {
      BlockFacts facts =
          builder.rewrite(
              open.meta().ulid(), open.meta(), lease.block(), encoding, WriterVersion.NEWEST);
      note(open.meta().ulid(), facts);
      return facts;
    }
  }

  /** Some of what is to be done, in any order. */
  void background() throws IOException, InterruptedException {
    if (random.nextInt(3) == 0) {
      buildOne();
    }
    if (random.nextInt(3) == 0) {
      forget();
    }
    if (random.nextInt(3) == 0) {
      flushedCount += tsdb.flushChunks();
    }
    if (random.nextInt(5) == 0) {
      removeUnneeded();
    }
    if (random.nextInt(25) == 0) {
      restart();
    }
  }

  private void buildOne() throws IOException, InterruptedException {
    Manifest manifest = tsdb.manifest();
    for (ImmutableHead head : tsdb.state.published().parts()) {
      Ulid ulid = head.range().ulid();
      if (!store.has(ulid)) {
        note(ulid, builder.build(manifest, head));
        return;
      }
    }
    for (OrderedCompaction ordered : manifest.compactions()) {
      if (!store.has(ordered.result()) && hasAll(ordered.sources())) {
        note(ordered.result(), builder.build(manifest, ordered));
        return;
      }
    }
    for (ManifestPart part : manifest.parts()) {
      List<Ulid> parents = part.parents().stream().map(ManifestPart.Parent::ulid).toList();
      if (!store.has(part.ulid()) && !parents.isEmpty() && hasAll(parents)) {
        note(part.ulid(), builder.rebuild(part));
        return;
      }
    }
  }

  private void note(Ulid ulid, BlockFacts facts) {
    BlockFacts known = factsOfAll.putIfAbsent(ulid, facts);
    if (known != null) {
      assertThat(facts).as("block %s in %s", ulid, directory).isEqualTo(known);
    }
  }

  private void forget() {
    for (ImmutableHead head : tsdb.state.published().parts()) {
      if (store.has(head.range().ulid())) {
        tsdb.state.head().forget(head.range().ulid());
      }
    }
  }

  /** Deletes what neither counts nor stands in for what counts nor is to count. */
  private void removeUnneeded() throws IOException {
    Manifest manifest = tsdb.manifest();
    Set<Ulid> needed = new HashSet<>();
    for (ManifestPart part : manifest.parts()) {
      needed.add(part.ulid());
      if (!store.has(part.ulid())) {
        part.parents().forEach(parent -> needed.add(parent.ulid()));
      }
    }
    manifest.compactions().forEach(ordered -> needed.add(ordered.result()));
    for (Ulid ulid : store.names()) {
      if (!needed.contains(ulid)) {
        store.remove(ulid);
      }
    }
  }

  /** Stops and starts again from an image, with the blocks that are in the directory. */
  private void restart() throws IOException {
    Path snapshot = directory.resolve("snapshot");
    new LocalDisk().delete(snapshot);
    Files.createDirectory(snapshot);
    try (ShardSnapshot state = tsdb.snapshot()) {
      Shards.writeHead(state, snapshot);
    }
    tsdb.close();
    store.close();
    openBlocks();
    tsdb =
        switch (chunks) {
          case IN_MEMORY -> Shards.load(snapshot.resolve(ShardState.IMAGE_NAME), store);
          case ON_DISK -> Shards.load(snapshot, chunksHead(), store);
        };
  }

  @Override
  public void close() throws IOException {
    tsdb.close();
    store.close();
  }

  @Override
  public String toString() {
    return String.valueOf(directory.getFileName());
  }
}
