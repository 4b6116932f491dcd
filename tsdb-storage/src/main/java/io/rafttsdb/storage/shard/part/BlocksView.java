package io.rafttsdb.storage.shard.part;

import io.rafttsdb.storage.api.QueryFailure.LimitExceeded;
import io.rafttsdb.storage.api.QueryFailure.MissingBlock;
import io.rafttsdb.storage.api.QueryFailure.ReadCanceled;
import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.Block.BlockSeries;
import io.rafttsdb.storage.block.Block.Lease;
import io.rafttsdb.storage.block.BlockMeta;
import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.Intervals;
import io.rafttsdb.storage.block.SelectedBlockSeries;
import io.rafttsdb.storage.block.Tombstones;
import io.rafttsdb.storage.block.merge.MergedSeries;
import io.rafttsdb.storage.block.merge.MergedSeries.Part;
import io.rafttsdb.storage.block.merge.MergedSeries.PartChunks;
import io.rafttsdb.storage.file.ReadableFile.ReadInterrupted;
import io.rafttsdb.storage.head.HeadSeriesView;
import io.rafttsdb.storage.head.HeadSeriesView.HeadPart;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.Manifest.BlockDelete;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.manifest.ManifestPart.Parent;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.ChargedStrings;
import io.rafttsdb.storage.model.ComputedList;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.SeriesView;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The blocks of a manifest as one query reads them: leased until it is closed, each with its
 * pending deletes. A block that this node has not built yet is read from its parents, each from
 * memory or from its block.
 *
 * <p>For one thread at a time; what it hands out may be read on any thread until it is closed.
 */
public final class BlocksView implements AutoCloseable {

  /** A merged series with its list of parts. */
  private static final int SERIES_BYTES = 64 + BudgetScope.SLOT_BYTES;

  /** A series' part in one block or in the Head. */
  private static final int PART_BYTES = 32 + BudgetScope.SLOT_BYTES;

  /** A chunk of a block while its series is read: its place in the index, and a pointer to it. */
  private static final int CHUNK_BYTES = 112;

  /**
   * Each block of a union makes all series before it once more, and its selection stays in memory.
   */
  private static final int UNION_BLOCKS_MAX = 3;

  /** A leased block of a part, or of a parent of it. */
  private record Member(
      ManifestPart part, Blocks store, Lease lease, PartDeletes deletes, int rank) {

    /** Reports the block as unreadable and returns the exception for the query to throw. */
    MissingBlock unreadable(IOException cause) {
      store.unreadable(lease.block(), cause);
      MissingBlock missing =
          new MissingBlock(lease.block().meta().ulid(), String.valueOf(cause.getMessage()));
      missing.initCause(cause);
      return missing;
    }

    /** Whether this is the parent of a piece, of which only the piece's time range counts. */
    boolean isWider() {
      BlockMeta meta = lease.block().meta();
      return meta.minMs() < part.minMs() || meta.endMs() > part.endMs();
    }

    /** What to ask the block for; the selection must reach into the part. */
    Selection narrowed(Selection selection) {
      return isWider()
          ? new Selection(
              selection.matchers(),
              Math.max(selection.minMs(), part.minMs()),
              Math.min(selection.maxMs(), part.endMs() - 1))
          : selection;
    }

    /** Hides the samples outside of the part, also from readers that take whole chunks. */
    ChunkSeries read(BlockPart inBlock, Selection selection) throws IOException {
      Selection asked = narrowed(selection);
      BlockSeries series = new BlockSeries(inBlock.id, inBlock.labels, inBlock.deleted, 0);
      ChunkSeries read = lease.block().read(series, asked.minMs(), asked.maxMs());
      if (!isWider()) {
        return read;
      }
      Intervals hidden = read.deleted().with(part.endMs(), Long.MAX_VALUE);
      if (part.minMs() > Long.MIN_VALUE) {
        hidden = hidden.with(Long.MIN_VALUE, part.minMs() - 1);
      }
      return new ChunkSeries(read.labels(), read.chunks(), hidden);
    }
  }

  /** The precedence of each part and parent: on equal timestamps the lower rank wins. */
  private final Map<Ulid, Integer> ranks = new HashMap<>();

  private int nextRank;

  private final List<Member> members = new ArrayList<>();

  /** Series are read one after the other, so only the one with the most chunks is charged. */
  private long chargedChunks;

  private BlocksView() {}

  /**
   * Leases the blocks that overlap a selection's time range, except for parts that are read from
   * memory. Throws {@link MissingBlock} if neither a block nor its parents are here.
   */
  public static BlocksView of(
      Manifest manifest, Set<Ulid> inMemory, Blocks store, List<Selection> selections) {
    BlocksView view = new BlocksView();
    try {
      for (ManifestPart part : manifest.parts()) {
        boolean isAsked =
            !inMemory.contains(part.ulid())
                && selections.stream().anyMatch(selection -> reachesInto(part, selection));
        Optional<Lease> own = isAsked ? store.acquire(part.ulid()) : Optional.empty();
        view.rank(part, own.isPresent());
        if (own.isPresent()) {
          view.add(part, store, own.get(), manifest.deletesOf(part), part.ulid());
        } else if (isAsked) {
          view.addParents(part, manifest.deletesOf(part), inMemory, store);
        }
      }
      return view;
    } catch (MissingBlock e) {
      view.close();
      throw e;
    }
  }

  private static boolean reachesInto(ManifestPart part, Selection selection) {
    return part.minMs() <= selection.maxMs() && selection.minMs() < part.endMs();
  }

  /**
   * Ranks a part and its parents. A local block goes first: it has all that they have in memory.
   */
  private void rank(ManifestPart part, boolean isHere) {
    if (isHere) {
      ranks.put(part.ulid(), nextRank++);
    }
    part.parents().forEach(parent -> ranks.put(parent.ulid(), nextRank++));
    ranks.putIfAbsent(part.ulid(), nextRank++);
  }

  private void add(
      ManifestPart part, Blocks store, Lease lease, List<BlockDelete> deletes, Ulid ulid) {
    members.add(new Member(part, store, lease, new PartDeletes(deletes), rankOf(ulid)));
  }

  private void addParents(
      ManifestPart part, List<BlockDelete> pending, Set<Ulid> inMemory, Blocks store) {
    if (part.parents().isEmpty()) {
      throw new MissingBlock(part.ulid(), "it is not in the data directory");
    }
    for (Parent parent : part.parents()) {
      if (!inMemory.contains(parent.ulid())) {
        Lease lease =
            store
                .acquire(parent.ulid())
                .orElseThrow(() -> new MissingBlock(part.ulid(), "it is not built yet"));
        add(part, store, lease, parent.deletesWith(pending), parent.ulid());
      }
    }
  }

  private int rankOf(Ulid ulid) {
    return ranks.getOrDefault(ulid, Integer.MAX_VALUE);
  }

  /**
   * Merges the selected series of the Head and the blocks, sorted by labels. This and the methods
   * below throw {@link MissingBlock} if a block can't be read and {@link ReadCanceled} on an
   * interrupt.
   */
  public List<SeriesView> merge(
      Selection selection, List<HeadSeriesView> head, int seriesMax, BudgetScope budget) {
    List<Member> asked = membersOf(selection);
    if (asked.isEmpty()) {
      return Collections.unmodifiableList(head);
    }
    try (BudgetScope table = budget.nested()) {
      Merge merge = new Merge(head, asked.size(), seriesMax, budget, table);
      long chunks = 0;
      for (Member member : asked) {
        chunks += merge.add(new Source(member, selection));
      }
      chargeChunks(chunks, budget);
      return merge.sorted();
    }
  }

  private void chargeChunks(long chunks, BudgetScope budget) {
    budget.charge(CHUNK_BYTES * Math.max(0, chunks - chargedChunks));
    chargedChunks = Math.max(chargedChunks, chunks);
  }

  private static List<SeriesView> seriesOf(Source source, SelectedBlockSeries found) {
    return new ComputedList<>(
        found.size(),
        i -> {
          BlockSeries series = found.get(i);
          return new MergedSeries(
              List.of(new BlockPart(source, series.id(), series.labels(), series.deleted())));
        });
  }

  private static List<? extends Part> partsIn(SeriesView series) {
    return series instanceof HeadSeriesView inHead
        ? inHead.parts()
        : ((MergedSeries) series).parts();
  }

  /** Adds a block's only part to a series, whose labels it then shares. */
  private SeriesView joined(SeriesView series, SeriesView ofBlock) {
    BlockPart part = (BlockPart) partsIn(ofBlock).getFirst();
    List<? extends Part> known = partsIn(series);
    List<Part> parts = new ArrayList<>(known.size() + 1);
    known.forEach(each -> insert(parts, each));
    insert(parts, new BlockPart(part.source, part.id, series.labels(), part.deleted));
    return new MergedSeries(parts);
  }

  /** Keeps the parts in the order of their ranks: on equal timestamps the first wins. */
  private void insert(List<Part> parts, Part part) {
    int rank = rankOfPart(part);
    int place = parts.size();
    while (place > 0 && rankOfPart(parts.get(place - 1)) > rank) {
      place--;
    }
    parts.add(place, part);
  }

  private int rankOfPart(Part part) {
    return part instanceof BlockPart inBlock
        ? inBlock.source.member.rank
        : ((HeadPart) part).rank(this::rankOf);
  }

  /**
   * Groups parts by series, block by block, so that each label set is kept only once. Large
   * selections from few blocks become a {@link SortedUnion}, and the others go through a table.
   */
  private final class Merge {
    private final Map<Labels, List<Part>> partsByLabels = new HashMap<>();
    private final List<SeriesView> merged = new ArrayList<>();
    private final int seriesMax;
    private final BudgetScope result;
    private final BudgetScope table;
    private final int blocks;

    /** All series so far, until the table is used. */
    private List<SeriesView> union;

    /** Charged for the union's views, since a reader may keep them all. */
    private long viewsBytes;

    private int chargedViews;

    Merge(
        List<HeadSeriesView> head,
        int blocks,
        int seriesMax,
        BudgetScope result,
        BudgetScope table) {
      this.union = Collections.unmodifiableList(head);
      this.blocks = blocks;
      this.seriesMax = seriesMax;
      this.result = result;
      this.table = table;
    }

    /** Returns the most chunks that a series has in this block. */
    int add(Source source) {
      long beforeBytes = result.usedBytes();
      SelectedBlockSeries found = source.select(seriesMax, result);
      long unusedBytes = result.usedBytes() - beforeBytes;
      boolean isAlone = blocks == 1 && union.isEmpty();
      if (isAlone || (merged.isEmpty() && blocks <= UNION_BLOCKS_MAX && found.isPacked())) {
        addToUnion(seriesOf(source, found));
        return found.chunksMax();
      }
      moveUnionToTable();
      for (BlockSeries series : found) {
        List<Part> parts = partsOf(series.labels());
        Labels labels = parts.isEmpty() ? series.labels() : parts.getFirst().labels();
        unusedBytes -= parts.isEmpty() ? BudgetScope.bytesOf(labels) : 0;
        add(parts, new BlockPart(source, series.id(), labels, series.deleted()));
      }
      result.release(unusedBytes);
      return found.chunksMax();
    }

    private void addToUnion(List<SeriesView> series) {
      if (series.isEmpty()) {
        return;
      }
      long bytes = 0;
      if (union.isEmpty()) {
        union = series;
      } else {
        SortedUnion both = SortedUnion.of(union, series, BlocksView.this::joined, result);
        result.release(both.sharedLabelsBytes());
        bytes += (long) PART_BYTES * series.size();
        union = both.series();
      }
      if (union.size() > seriesMax) {
        throw new LimitExceeded(seriesMax);
      }
      // A series has one view, however many blocks it is in.
      int views = Math.min(series.size(), union.size() - chargedViews);
      chargedViews += views;
      bytes += (long) SERIES_BYTES * views;
      result.charge(bytes);
      viewsBytes += bytes;
    }

    private void moveUnionToTable() {
      result.release(viewsBytes);
      viewsBytes = 0;
      for (SeriesView series : union) {
        List<Part> parts = partsOf(series.labels());
        partsIn(series).forEach(part -> add(parts, part));
      }
      union = List.of();
    }

    private List<Part> partsOf(Labels labels) {
      List<Part> parts = partsByLabels.get(labels);
      if (parts == null) {
        if (merged.size() == seriesMax) {
          throw new LimitExceeded(seriesMax);
        }
        result.charge(SERIES_BYTES);
        table.charge(BudgetScope.ENTRY_BYTES);
        parts = new ArrayList<>(2);
        partsByLabels.put(labels, parts);
        merged.add(new MergedSeries(parts));
      }
      return parts;
    }

    private void add(List<Part> parts, Part part) {
      result.charge(PART_BYTES);
      result.work(1);
      insert(parts, part);
    }

    List<SeriesView> sorted() {
      if (merged.isEmpty()) {
        return union;
      }
      merged.sort(result.counting(Comparator.comparing(SeriesView::labels)));
      return merged;
    }
  }

  /** What all parts that one selection finds in one block have in common. */
  private record Source(Member member, Selection selection) {

    SelectedBlockSeries select(int seriesMax, BudgetScope budget) {
      Selection asked = member.narrowed(selection);
      return read(
          member,
          asked,
          budget,
          (block, hidden) -> block.select(asked, seriesMax, hidden, member.deletes.kept(), budget));
    }
  }

  private record BlockPart(Source source, long id, Labels labels, Intervals deleted)
      implements Part {

    @Override
    public PartChunks chunks() {
      Member member = source.member;
      Selection selection = source.selection;
      try {
        ChunkSeries chunks = member.read(this, selection);
        return new PartChunks(chunks, selection.minMs(), selection.maxMs(), member::unreadable);
      } catch (IOException e) {
        throw member.unreadable(e);
      }
    }
  }

  public void addLabelNames(Selection selection, ChargedStrings to, BudgetScope budget) {
    for (Member member : membersOf(selection)) {
      Selection asked = member.narrowed(selection);
      read(
          member,
          asked,
          budget,
          (block, hidden) -> {
            block.labelNames(asked, hidden, member.deletes.kept(), budget, to::add);
            return to;
          });
    }
  }

  public void addLabelValues(
      String name, Selection selection, ChargedStrings to, BudgetScope budget) {
    for (Member member : membersOf(selection)) {
      Selection asked = member.narrowed(selection);
      read(
          member,
          asked,
          budget,
          (block, hidden) -> {
            block.labelValues(name, asked, hidden, member.deletes.kept(), budget, to::add);
            return to;
          });
    }
  }

  private List<Member> membersOf(Selection selection) {
    return members.stream().filter(member -> reachesInto(member.part, selection)).toList();
  }

  @FunctionalInterface
  private interface Reading<T> {
    T of(Block block, Tombstones hidden) throws IOException;
  }

  private static <T> T read(
      Member member, Selection asked, BudgetScope budget, Reading<T> reading) {
    Block block = member.lease.block();
    try {
      return reading.of(block, member.deletes.hiddenIn(block, asked.matchers(), budget));
    } catch (ReadInterrupted e) {
      throw new ReadCanceled();
    } catch (IOException e) {
      throw member.unreadable(e);
    }
  }

  @Override
  public void close() {
    members.forEach(member -> member.lease.close());
    members.clear();
  }
}
