package io.rafttsdb.storage.shard.part;

import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.Block.Lease;
import io.rafttsdb.storage.block.BlockDirectory;
import io.rafttsdb.storage.block.BlockDirectory.Refused;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.file.UsedAfterClose;
import io.rafttsdb.storage.model.Ulid;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * This node's open blocks, by ULID. The manifest decides which of them count: the store may have
 * extra ones, such as a block not yet certified, and lack others, such as a damaged one.
 *
 * <p>Thread-safe.
 */
public final class PartStore implements Blocks, Closeable {

  private final BlockDirectory directory;
  private final Executor unmapper;
  private volatile Map<Ulid, Block> blocks = Map.of();
  private volatile BiConsumer<Block, IOException> reads = (block, problem) -> {};
  private final List<Ulid> removedWhileHeld = new ArrayList<>(); // guarded by this
  private int holds; // guarded by this

  /** Held while a block's directory and its entry here disagree. Reading never waits for it. */
  private final Object moving = new Object();

  private PartStore(BlockDirectory directory, Executor unmapper) {
    this.directory = directory;
    this.unmapper = unmapper;
  }

  /** Opens all blocks of a directory, as {@link Block#open} does; reports those that fail. */
  public static PartStore open(
      BlockDirectory directory, Executor unmapper, Consumer<Refused> refused) throws IOException {
    PartStore store = new PartStore(directory, unmapper);
    BlockDirectory.Opened found = directory.open(unmapper);
    store.blocks =
        found.blocks().stream()
            .collect(Collectors.toUnmodifiableMap(block -> block.meta().ulid(), block -> block));
    found.refused().forEach(refused);
    return store;
  }

  public BlockDirectory directory() {
    return directory;
  }

  public List<Ulid> names() {
    return blocks.keySet().stream().sorted().toList();
  }

  public boolean has(Ulid ulid) {
    return blocks.containsKey(ulid);
  }

  /** Names the present copy of a block for {@link #quarantine(Block, String)}; not for reading. */
  public Optional<Block> instance(Ulid ulid) {
    return Optional.ofNullable(blocks.get(ulid));
  }

  @Override
  public Optional<Lease> acquire(Ulid ulid) {
    Block block = blocks.get(ulid);
    try {
      return block == null ? Optional.empty() : Optional.of(block.acquire());
    } catch (UsedAfterClose e) {
      return Optional.empty(); // removed since
    }
  }

  /**
   * The listener runs on the thread of a query that could not read a block, which may have been
   * replaced since.
   */
  public void listenTo(BiConsumer<Block, IOException> listener) {
    reads = listener;
  }

  @Override
  public void unreadable(Block block, IOException problem) {
    reads.accept(block, problem);
  }

  /** Opens a block that was built in place, and whose directory an adoption may have replaced. */
  public void add(Ulid ulid) throws IOException {
    synchronized (moving) {
      Block block = Block.open(directory.of(ulid), unmapper);
      if (change(ulid, block) != null) {
        block.close();
        throw new IOException("block " + ulid + " is already open");
      }
    }
  }

  /**
   * Durably moves in a directory prepared by {@link BlockFiles#complete}, and opens the block. A
   * directory of that name that is not open, such as that of a failed attempt, is moved aside.
   */
  public void adopt(Ulid ulid, Path complete) throws IOException {
    synchronized (moving) {
      var _ = quarantineUnopened(ulid, "unopened");
      directory.adopt(ulid, complete);
      add(ulid);
    }
  }

  /** Moves a block's directory aside if it exists but is not open, and returns where to. */
  public Optional<Path> quarantineUnopened(Ulid ulid, String reason) throws IOException {
    synchronized (moving) {
      return has(ulid) || !Files.exists(directory.of(ulid))
          ? Optional.empty()
          : Optional.of(directory.quarantine(ulid, reason));
    }
  }

  /** Durably adds a block of a snapshot by hard links, and opens it. */
  public void link(Ulid ulid, Path block) throws IOException {
    Disk disk = directory.disk();
    Path temporary = directory.creation(ulid);
    disk.delete(temporary);
    BlockFiles.link(disk, block, temporary);
    BlockFiles.complete(disk, temporary);
    adopt(ulid, temporary);
  }

  /**
   * Closes and deletes a block if present. Its files stay until the last {@link Hold} is closed.
   */
  public void remove(Ulid ulid) throws IOException {
    synchronized (moving) {
      Block block = change(ulid, null);
      if (block != null) {
        block.close();
      }
      synchronized (this) {
        if (holds > 0) {
          removedWhileHeld.add(ulid);
          return;
        }
      }
      directory.delete(ulid);
    }
  }

  /** Keeps the files of the currently open blocks in place until the hold is closed. */
  public synchronized Hold hold() {
    holds++;
    return new Hold(blocks);
  }

  /** The blocks that were open at one moment, whose files are kept. Not thread-safe. */
  public final class Hold implements Blocks, Closeable {
    private final Map<Ulid, Block> held;
    private boolean open = true;

    private Hold(Map<Ulid, Block> held) {
      this.held = held;
    }

    /** Also works for a block that was closed or added since the hold began. */
    @Override
    public Optional<Lease> acquire(Ulid ulid) {
      Block block = held.get(ulid);
      if (block == null) {
        return PartStore.this.acquire(ulid);
      }
      try {
        return Optional.of(block.acquire());
      } catch (UsedAfterClose e) {
        return reopened(block.directory());
      }
    }

    private Optional<Lease> reopened(Path files) {
      try (Block again = Block.open(files, unmapper)) {
        return Optional.of(again.acquire()); // the last lease unmaps it
      } catch (IOException e) {
        return Optional.empty(); // quarantined since
      }
    }

    public Optional<Path> directoryOf(Ulid ulid) {
      return Optional.ofNullable(held.get(ulid)).map(Block::directory);
    }

    public OptionalLong sizeBytes(Ulid ulid) {
      Block block = held.get(ulid);
      return block == null ? OptionalLong.empty() : OptionalLong.of(block.sizeBytes());
    }

    /** The last hold to be closed deletes what was removed meanwhile. */
    @Override
    public void close() throws IOException {
      if (open) {
        open = false;
        release();
      }
    }
  }

  private void release() throws IOException {
    List<Ulid> removed = List.of();
    synchronized (this) {
      holds--;
      if (holds == 0) {
        removed = List.copyOf(removedWhileHeld);
        removedWhileHeld.clear();
      }
    }
    for (Ulid ulid : removed) {
      synchronized (moving) {
        if (!has(ulid)) {
          directory.delete(ulid);
        }
      }
    }
  }

  /** Moves a block aside for inspection. The reason is a lower-case word. */
  public void quarantine(Ulid ulid, String reason) throws IOException {
    synchronized (moving) {
      Block block = change(ulid, null);
      if (block != null) {
        block.close();
        directory.quarantine(ulid, reason);
      }
    }
  }

  /** Quarantines this very instance; false if it is no longer the one in the store. */
  public boolean quarantine(Block block, String reason) throws IOException {
    synchronized (moving) {
      Ulid ulid = block.meta().ulid();
      if (!forget(ulid, block)) {
        return false;
      }
      block.close();
      var _ = quarantineUnopened(ulid, reason); // its directory may be gone
      return true;
    }
  }

  private synchronized boolean forget(Ulid ulid, Block block) {
    return blocks.get(ulid) == block && change(ulid, null) == block;
  }

  private synchronized @Nullable Block change(Ulid ulid, @Nullable Block block) {
    Map<Ulid, Block> changed = new TreeMap<>(blocks);
    Block before = block == null ? changed.remove(ulid) : changed.putIfAbsent(ulid, block);
    blocks = Map.copyOf(changed);
    return before;
  }

  /** Closes all blocks; the files stay. */
  @Override
  public void close() {
    List<Block> open;
    synchronized (this) {
      open = new ArrayList<>(blocks.values());
      blocks = Map.of();
    }
    open.forEach(Block::close);
  }
}
