package io.rafttsdb.storage.shard.part;

import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.Block.BlockTable;
import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.merge.SeriesMerge;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Labels.Bytewise;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A view of a block with changed labels, sorted by the new labels. Series that end up with equal
 * labels are merged; on equal timestamps the first series wins.
 *
 * <p>Needs 24 bytes per series during construction, then 4. For one thread, which must hold a lease
 * on the block.
 */
public final class RelabeledBlock {

  /** Limit on the series that merge into one, since they are all read side by side. */
  static final int SAME_MAX = 1000;

  private RelabeledBlock() {}

  /**
   * Reads all labels and sorts the series. Also throws {@link IOException} if too many would merge
   * into one. {@code strings} are the names and values that the change introduces.
   */
  public static BlockReader of(
      Block block, UnaryOperator<Labels> change, Collection<String> strings) throws IOException {
    List<BlockReader> parts = new ArrayList<>();
    parts.add(new Strings(block));
    List<String> added = strings.stream().distinct().sorted(Bytewise.ORDER).toList();
    for (int[] positions : new Order(block.table(), change).distinct()) {
      parts.add(new Part(block, change, positions, added));
      added = List.of();
    }
    return new SeriesMerge(parts, block.meta().minMs(), block.meta().endMs());
  }

  /** The positions of a block's series in the order of their new labels. */
  private static final class Order {

    /** A small cache suffices, since sorting mostly compares neighbours. */
    private static final int CACHE_SLOTS = 1 << 8;

    private final BlockTable table;
    private final UnaryOperator<Labels> change;
    private final int[] cachedPositions = new int[CACHE_SLOTS];
    private final @Nullable Labels[] cached = new Labels[CACHE_SLOTS];

    Order(BlockTable table, UnaryOperator<Labels> change) {
      this.table = table;
      this.change = change;
    }

    private Labels labels(int position) {
      int slot = position & (CACHE_SLOTS - 1);
      Labels labels = cached[slot];
      if (labels == null || cachedPositions[slot] != position) {
        labels = change.apply(table.labels(position));
        cached[slot] = labels;
        cachedPositions[slot] = position;
      }
      return labels;
    }

    /**
     * Splits the series into lists without repeated labels: list n has each label set's nth series.
     */
    List<int[]> distinct() throws IOException {
      try {
        int[] sorted =
            IntStream.range(0, table.count())
                .boxed()
                .sorted((a, b) -> labels(a).compareTo(labels(b)))
                .mapToInt(Integer::intValue)
                .toArray();
        List<IntStream.Builder> lists = new ArrayList<>();
        Labels previous = null;
        int same = 0;
        for (int position : sorted) {
          Labels labels = labels(position);
          same = previous != null && previous.equals(labels) ? same + 1 : 0;
          previous = labels;
          if (same == SAME_MAX) {
            throw new IOException(
                "more than "
                    + SAME_MAX
                    + " series would be merged into "
                    + labels
                    + " by the label changes");
          }
          if (same == lists.size()) {
            lists.add(IntStream.builder());
          }
          lists.get(same).add(position);
        }
        return lists.stream().map(list -> list.build().toArray()).toList();
      } catch (UncheckedIOException e) {
        throw e.getCause();
      }
    }
  }

  /** Contributes only the symbols of the original labels. */
  private record Strings(Block block) implements BlockReader {
    @Override
    public Iterator<String> symbols() throws IOException {
      return block.symbols();
    }

    @Override
    public Iterator<ChunkSeries> series() {
      return Collections.emptyIterator();
    }
  }

  /** Some of the series, and the symbols that relabeling adds. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Part(
      Block block, UnaryOperator<Labels> change, int[] positions, List<String> strings)
      implements BlockReader {

    @Override
    public Iterator<String> symbols() {
      return strings.iterator();
    }

    @Override
    public Iterator<ChunkSeries> series() throws IOException {
      return Arrays.stream(positions)
          .mapToObj(block.table()::series)
          .map(this::relabeled)
          .iterator();
    }

    private ChunkSeries relabeled(ChunkSeries series) {
      return new ChunkSeries(change.apply(series.labels()), series.chunks(), series.deleted());
    }
  }
}
