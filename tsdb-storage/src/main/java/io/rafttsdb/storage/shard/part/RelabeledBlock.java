package io.rafttsdb.storage.shard.part;

import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.Block.BlockTable;
import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.merge.SeriesMerge;
import io.rafttsdb.storage.block.merge.SeriesMerge.SortedMerge;
import io.rafttsdb.storage.file.ObjectSort;
import io.rafttsdb.storage.file.Scratch;
import io.rafttsdb.storage.file.Spool;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Labels.Bytewise;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.UnaryOperator;

/**
 * A view of a block with changed labels, sorted by the new labels. Series that end up with equal
 * labels are merged, and those that end up with none are left out.
 *
 * <p>The order is kept in temporary files, which take at most ten bytes a series: they hold only
 * ids, and the labels are read from the block again. For one thread, which must hold a lease on the
 * block.
 */
public final class RelabeledBlock implements BlockReader {

  /** Limit on the series that merge into one, since they are all read side by side. */
  static final int SAME_MAX = 1000;

  private record Renamed(Labels labels, long id) {
    static final int HEAP_BYTES = 24;
    static final Comparator<Renamed> ORDER =
        Comparator.comparing(Renamed::labels).thenComparingLong(Renamed::id);
  }

  private final Block block;
  private final UnaryOperator<Labels> change;
  private final Function<List<ChunkSeries>, ChunkSeries> merge;
  private final List<String> added;

  /** Each id times two, plus one if the next series gets the same labels. */
  private final Spool<Long> order;

  private RelabeledBlock(
      Block block,
      UnaryOperator<Labels> change,
      Function<List<ChunkSeries>, ChunkSeries> merge,
      List<String> added,
      Spool<Long> order) {
    this.merge = merge;
    this.block = block;
    this.change = change;
    this.added = added;
    this.order = order;
  }

  /**
   * Reads all labels and sorts the series. Also throws {@link IOException} if too many would merge
   * into one. On equal timestamps the first series wins. {@code strings} are the names and values
   * that the change introduces.
   */
  public static BlockReader of(
      Block block, UnaryOperator<Labels> change, Collection<String> strings, Scratch scratch)
      throws IOException {
    return of(block, change, SeriesMerge::whole, strings, scratch);
  }

  /** The same with another way to merge series, which it gets in the order of their old labels. */
  public static BlockReader of(
      Block block,
      UnaryOperator<Labels> change,
      Function<List<ChunkSeries>, ChunkSeries> merge,
      Collection<String> strings,
      Scratch scratch)
      throws IOException {
    BlockTable table = block.table();
    LongFunction<Renamed> rename = id -> new Renamed(change.apply(table.labels(id)), id);
    Spool.Codec<Renamed> byId =
        new Spool.Codec<>((out, each) -> out.putUvarint(each.id), in -> rename.apply(in.uvarint()));
    try (ObjectSort<Renamed> sort = new ObjectSort<>(scratch, byId, Renamed.ORDER)) {
      for (Iterator<Long> ids = table.ids(); ids.hasNext(); ) {
        Renamed series = rename.apply(ids.next());
        if (!series.labels.isEmpty()) {
          sort.add(series, Renamed.HEAP_BYTES + BudgetScope.bytesOf(series.labels));
        }
      }
      List<String> added = strings.stream().distinct().sorted(Bytewise.ORDER).toList();
      return new RelabeledBlock(block, change, merge, added, orderOf(sort.sorted(), scratch));
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  private static Spool<Long> orderOf(Iterator<Renamed> sorted, Scratch scratch) throws IOException {
    Spool<Long> order = new Spool<>(scratch, Spool.NUMBERS);
    Renamed series = sorted.hasNext() ? sorted.next() : null;
    int same = 0;
    while (series != null) {
      Renamed next = sorted.hasNext() ? sorted.next() : null;
      same = next != null && next.labels.equals(series.labels) ? same + 1 : 0;
      if (same == SAME_MAX) {
        throw new IOException(
            "more than "
                + SAME_MAX
                + " series would be merged into "
                + series.labels
                + " by the label changes");
      }
      order.add(2 * series.id + Math.min(same, 1));
      series = next;
    }
    order.endSequence();
    return order;
  }

  @Override
  public Iterator<String> symbols() throws IOException {
    List<Iterator<String>> both = List.of(block.symbols(), added.iterator());
    return BlockReader.stream(new SortedMerge<>(both, symbol -> symbol, Bytewise.ORDER))
        .map(List::getFirst)
        .iterator();
  }

  @Override
  public Iterator<ChunkSeries> series() throws IOException {
    BlockTable table = block.table();
    Iterator<Long> entries = order.read(0);
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        return entries.hasNext();
      }

      @Override
      public ChunkSeries next() {
        List<ChunkSeries> same = new ArrayList<>();
        long entry;
        do {
          entry = entries.next();
          same.add(table.series(entry / 2));
        } while (entry % 2 != 0);
        ChunkSeries one = same.size() == 1 ? same.getFirst() : merge.apply(same);
        return new ChunkSeries(change.apply(one.labels()), one.chunks(), one.deleted());
      }
    };
  }
}
