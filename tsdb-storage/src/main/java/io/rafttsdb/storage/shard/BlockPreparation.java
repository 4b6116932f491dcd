package io.rafttsdb.storage.shard;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.storage.api.BlockLabels;
import io.rafttsdb.storage.api.InspectedBlock;
import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.block.merge.ReplicaMerge;
import io.rafttsdb.storage.block.merge.SeriesMerge;
import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.file.Scratch;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.compact.Compactor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** What the importing machine does to another system's blocks before it sends them. */
public final class BlockPreparation {

  private BlockPreparation() {}

  public static InspectedBlock inspect(Path directory) throws IOException {
    try (Block block = Block.openForeign(directory, Scratch.ofSystem())) {
      return new SalvagedBlock(block).inspect();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  public static void forEachSeries(Path directory, Consumer<Labels> action) throws IOException {
    try (Block block = Block.openForeign(directory, Scratch.ofSystem())) {
      Block.BlockTable table = block.tableAsWritten();
      table.ids().forEachRemaining(id -> action.accept(table.labels(id)));
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  public static Optional<Path> rewrite(List<List<InspectedBlock>> replicas, Path into)
      throws IOException, InterruptedException {
    List<InspectedBlock> all = replicas.stream().flatMap(List::stream).toList();
    long minMs = all.stream().mapToLong(InspectedBlock::minMs).min().orElseThrow();
    long endMs = all.stream().mapToLong(InspectedBlock::endMs).max().orElseThrow();
    List<Block> open = new ArrayList<>();
    try {
      List<BlockReader> readers = new ArrayList<>();
      StringBuilder sources = new StringBuilder();
      for (List<InspectedBlock> replica : replicas) {
        List<BlockReader> blocks = new ArrayList<>();
        for (InspectedBlock block : replica) {
          open.add(Block.openForeign(block.directory(), Scratch.ofSystem()));
          blocks.add(new SalvagedBlock(open.getLast()));
          sources.append(ForeignBlock.idOf(block.directory(), BlockLabels.NONE));
        }
        readers.add(new SeriesMerge(blocks, minMs, endMs));
      }
      // The same input gets the same name, by which a cluster recognizes a repeated import.
      Ulid name = open.getFirst().meta().ulid().derived(sources.toString().getBytes(UTF_8));
      return new Compactor(new LocalDisk(), into, _ -> {})
          .build(name, new ReplicaMerge(readers, minMs, endMs), minMs, endMs, List.of())
          .map(_ -> into.resolve(name.toString()));
    } finally {
      open.forEach(Block::close);
    }
  }
}
