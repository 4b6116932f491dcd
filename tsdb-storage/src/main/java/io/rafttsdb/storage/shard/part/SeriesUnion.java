package io.rafttsdb.storage.shard.part;

import io.rafttsdb.storage.api.QueryFailure.LimitExceeded;
import io.rafttsdb.storage.block.Block.BlockSeries;
import io.rafttsdb.storage.block.BlockScan;
import io.rafttsdb.storage.block.Intervals;
import io.rafttsdb.storage.block.merge.MergedSeries;
import io.rafttsdb.storage.block.merge.MergedSeries.Part;
import io.rafttsdb.storage.head.HeadSeriesView;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.ComputedList;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SeriesView;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * Merges the sorted series of the Head and of blocks in one pass. One source keeps a series'
 * labels, and of its other parts only numbers are kept; see {@link ComputedList} for why. One
 * thread merges, then any may read the result.
 */
final class SeriesUnion {

  /** A block, as one selection reads it. */
  interface Source {
    Part partOf(BlockSeries series);

    RuntimeException failure(IOException cause);
  }

  /** A view, since a reader may keep all, and the series' slot in {@link #starts}. */
  private static final int SERIES_BYTES = 56 + BudgetScope.SLOT_BYTES;

  /** A source with its list of kept series. */
  private static final long SOURCE_BYTES = 160;

  /** A part's slot in an array that doubles. */
  private static final int PART_BYTES = 3 * Long.BYTES;

  /** In place of a source's number. */
  private static final int HEAD = -1;

  private final List<HeadSeriesView> head;
  private final List<Source> sources;
  private final Comparator<Part> precedence;
  private final BudgetScope budget;
  private final List<List<BlockSeries>> kept = new ArrayList<>();

  /**
   * The upper half is a source's number. The lower is, for a series' first part, its position in
   * the Head's or the source's list, and for the others its id in the block.
   */
  private long[] parts = new long[4];

  /** By part, up to the last one that has any; a first part has them in its source's list. */
  private final List<Intervals> deleted = new ArrayList<>();

  /** Where the parts of each series start, and where those of the last end. */
  private int[] starts = new int[4];

  private int partCount;
  private int count;

  /** On equal timestamps, the part that comes first by {@code precedence} wins. */
  SeriesUnion(
      List<HeadSeriesView> head,
      List<Source> sources,
      Comparator<Part> precedence,
      BudgetScope budget) {
    budget.charge(SOURCE_BYTES * sources.size());
    this.head = head;
    this.sources = sources;
    this.precedence = precedence;
    this.budget = budget;
  }

  /**
   * Takes a scan for each source. Stops at the limit, and throws above {@code seriesMax}. Call it
   * once.
   */
  List<SeriesView> merge(List<BlockScan> scans, int limit, int seriesMax) {
    PriorityQueue<Input> queue = new PriorityQueue<>();
    List<Input> current = new ArrayList<>();
    for (int i = 0; i < scans.size(); i++) {
      current.add(new Input(i, scans.get(i)));
    }
    advance(current, queue);
    int inHead = 0;
    Labels ofHead = null;
    while (count < limit && (inHead < head.size() || !queue.isEmpty())) {
      if (count == seriesMax) {
        throw new LimitExceeded(seriesMax);
      }
      int order = queue.isEmpty() ? -1 : 1;
      if (inHead < head.size() && !queue.isEmpty()) {
        ofHead = ofHead == null ? head.get(inHead).labels() : ofHead;
        order = ofHead.compareTo(queue.element().labels());
      }
      if (order <= 0) {
        addPart(HEAD, inHead++);
        ofHead = null;
      }
      if (order >= 0) {
        takeFirst(queue, current);
        current.forEach(Input::addToSeries);
        advance(current, queue);
      }
      endSeries();
    }
    scans.forEach(scan -> kept.add(scan.kept()));
    return new ComputedList<>(count, this::get);
  }

  private static void takeFirst(PriorityQueue<Input> queue, List<Input> to) {
    do {
      for (Input each = queue.remove(); each != null; each = each.same) {
        to.add(each);
      }
    } while (!queue.isEmpty() && queue.element().labels().equals(to.getFirst().labels()));
  }

  /** Blocks of steady series move in step, and then take one place in the queue together. */
  private static void advance(List<Input> inputs, PriorityQueue<Input> queue) {
    Input previous = null;
    for (Input input : inputs) {
      if (input.next()) {
        if (previous != null && previous.labels().equals(input.labels())) {
          previous.same = input;
        } else {
          queue.add(input);
        }
        previous = input;
      }
    }
    inputs.clear();
  }

  private void addPart(int source, long positionOrId) {
    budget.charge(PART_BYTES);
    budget.work(1);
    if (partCount == parts.length) {
      parts = Arrays.copyOf(parts, 2 * partCount);
    }
    parts[partCount++] = ((long) source << Integer.SIZE) | positionOrId;
  }

  private void endSeries() {
    budget.charge(SERIES_BYTES);
    if (++count == starts.length) {
      starts = Arrays.copyOf(starts, 2 * count);
    }
    starts[count] = partCount;
  }

  private int sourceOf(int part) {
    return (int) (parts[part] >> Integer.SIZE);
  }

  private SeriesView get(int series) {
    int first = starts[series];
    int source = sourceOf(first);
    if (source != HEAD) {
      return new OfBlocks(this, series, kept.get(source).get((int) parts[first]));
    }
    HeadSeriesView inHead = head.get((int) parts[first]);
    return starts[series + 1] == first + 1 ? inHead : new WithHead(this, series, inHead);
  }

  private MergedSeries withOtherParts(int series, List<? extends Part> first) {
    int others = starts[series + 1] - starts[series] - 1;
    if (others == 0) {
      return new MergedSeries(first);
    }
    Labels labels = first.getFirst().labels();
    List<Part> all = new ArrayList<>(first.size() + others);
    all.addAll(first);
    for (int part = starts[series] + 1; part < starts[series + 1]; part++) {
      long id = Integer.toUnsignedLong((int) parts[part]);
      Intervals ofPart = part < deleted.size() ? deleted.get(part) : Intervals.NONE;
      all.add(sources.get(sourceOf(part)).partOf(new BlockSeries(id, labels, ofPart, 0)));
    }
    all.sort(precedence);
    return new MergedSeries(all);
  }

  /** Makes its parts only when it is read, so that its size does not depend on their number. */
  private interface View extends SeriesView {
    MergedSeries open();

    @Override
    default SampleCursor samples() {
      return open().samples();
    }

    @Override
    default ChunkStream chunks() {
      return open().chunks();
    }
  }

  private record OfBlocks(SeriesUnion union, int series, BlockSeries first) implements View {
    @Override
    public Labels labels() {
      return first.labels();
    }

    @Override
    public MergedSeries open() {
      Source source = union.sources.get(union.sourceOf(union.starts[series]));
      return union.withOtherParts(series, List.of(source.partOf(first)));
    }
  }

  private record WithHead(SeriesUnion union, int series, HeadSeriesView first) implements View {
    @Override
    public Labels labels() {
      return first.labels();
    }

    @Override
    public MergedSeries open() {
      return union.withOtherParts(series, first.parts());
    }
  }

  /** A scan on a series. Its labels are made only if there is another to compare them with. */
  private final class Input implements Comparable<Input> {
    private final int source;
    private final BlockScan scan;

    /** Another one that is on the same series, and not in the queue. */
    private @Nullable Input same;

    Input(int source, BlockScan scan) {
      this.source = source;
      this.scan = scan;
    }

    boolean next() {
      same = null;
      try {
        return scan.next();
      } catch (IOException e) {
        throw sources.get(source).failure(e);
      }
    }

    Labels labels() {
      try {
        return scan.labels();
      } catch (IOException e) {
        throw sources.get(source).failure(e);
      }
    }

    void addToSeries() {
      boolean isFirst = partCount == starts[count];
      try {
        addPart(source, isFirst ? scan.keep(budget) : scan.id());
      } catch (IOException e) {
        throw sources.get(source).failure(e);
      }
      while (!isFirst && !scan.deleted().isEmpty() && deleted.size() < partCount) {
        budget.charge(BudgetScope.SLOT_BYTES);
        deleted.add(deleted.size() == partCount - 1 ? scan.deleted() : Intervals.NONE);
      }
    }

    /** The same few sources come first where they can, so that few keep labels. */
    @Override
    public int compareTo(Input other) {
      int order = labels().compareTo(other.labels());
      return order == 0 ? Integer.compare(source, other.source) : order;
    }
  }
}
