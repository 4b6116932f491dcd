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
import io.rafttsdb.storage.shard.part.RelabeledBlock;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import java.util.function.UnaryOperator;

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

  public static void forEachSeriesEnd(Path directory, ObjLongConsumer<Labels> action)
      throws IOException {
    try (Block block = Block.openForeign(directory, Scratch.ofSystem())) {
      Block.BlockTable table = block.tableAsWritten();
      BlockReader.stream(table.ids())
          .map(table::series)
          .filter(series -> !series.chunks().isEmpty())
          .forEach(series -> action.accept(series.labels(), series.chunks().getLast().maxMs()));
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  public static Optional<Path> relabel(
      Path directory, UnaryOperator<Labels> change, SortedSet<String> strings, Path into)
      throws IOException, InterruptedException {
    try (ForeignBlock source = ForeignBlock.open(directory, BlockLabels.NONE, 1);
        Scratch scratch = Scratch.in(new LocalDisk(), into);
        Block block = Block.openForeign(directory, Scratch.ofSystem())) {
      long minMs = source.meta().minMs();
      long endMs = source.endMs();
      BlockReader changed =
          RelabeledBlock.of(
              block, change, same -> ReplicaMerge.joined(same, minMs, endMs), strings, scratch);
      Ulid name = source.ulid().derived((source.idIn(0) + "" + strings).getBytes(UTF_8));
      return write(name, changed, minMs, endMs, into);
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
      return write(name, new ReplicaMerge(readers, minMs, endMs), minMs, endMs, into);
    } finally {
      open.forEach(Block::close);
    }
  }

  private static Optional<Path> write(
      Ulid name, BlockReader series, long minMs, long endMs, Path into)
      throws IOException, InterruptedException {
    return new Compactor(new LocalDisk(), into, _ -> {})
        .piece(name, series, minMs, endMs, List.of())
        .map(_ -> into.resolve(name.toString()));
  }
}
