package io.rafttsdb.storage.shard.part;

import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.Block.BlockSeries;
import io.rafttsdb.storage.block.Block.Lease;
import io.rafttsdb.storage.block.BlockMeta;
import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.Intervals;
import io.rafttsdb.storage.block.Tombstones;
import io.rafttsdb.storage.block.merge.MergedSeries;
import io.rafttsdb.storage.block.merge.MergedSeries.PartChunks;
import io.rafttsdb.storage.file.ReadableFile.ReadInterrupted;
import io.rafttsdb.storage.head.HeadSeriesView;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.Manifest.BlockDelete;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.manifest.ManifestPart.Parent;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.QueryFailure.LimitExceeded;
import io.rafttsdb.storage.model.QueryFailure.MissingBlock;
import io.rafttsdb.storage.model.QueryFailure.ReadCanceled;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.SeriesView;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.util.ArrayList;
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
    ChunkSeries read(BlockSeries series, Selection selection) throws IOException {
      Selection asked = narrowed(selection);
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
  public List<SeriesView> merge(Selection selection, List<HeadSeriesView> head, int seriesMax) {
    List<Member> asked = membersOf(selection);
    if (asked.isEmpty()) {
      return List.copyOf(head);
    }
    List<Ranked> all = new ArrayList<>(head.size());
    for (HeadSeriesView series : head) {
      series.parts().forEach(part -> all.add(new Ranked(part, part.rank(this::rankOf))));
    }
    for (Member member : asked) {
      for (BlockSeries series : select(member, selection, seriesMax)) {
        all.add(new Ranked(new BlockPart(member, series, selection), member.rank));
      }
    }
    all.sort(Comparator.comparing(Ranked::labels).thenComparingInt(Ranked::rank));
    List<SeriesView> merged = new ArrayList<>(all.size());
    for (int start = 0; start < all.size(); ) {
      int end = start + 1;
      while (end < all.size() && all.get(end).labels().equals(all.get(start).labels())) {
        end++;
      }
      List<MergedSeries.Part> parts = new ArrayList<>(end - start);
      for (int i = start; i < end; i++) {
        parts.add(all.get(i).part);
      }
      merged.add(new MergedSeries(parts));
      start = end;
    }
    if (merged.size() > seriesMax) {
      throw new LimitExceeded(seriesMax);
    }
    return merged;
  }

  /** One part's samples of a series; on equal timestamps the lowest rank wins. */
  private record Ranked(MergedSeries.Part part, int rank) {
    Labels labels() {
      return part.labels();
    }
  }

  private record BlockPart(Member member, BlockSeries series, Selection selection)
      implements MergedSeries.Part {
    @Override
    public Labels labels() {
      return series.labels();
    }

    @Override
    public PartChunks chunks() {
      long minMs = selection.minMs();
      long maxMs = selection.maxMs();
      try {
        return new PartChunks(member.read(series, selection), minMs, maxMs, member::unreadable);
      } catch (IOException e) {
        throw member.unreadable(e);
      }
    }
  }

  public void addSeries(Selection selection, Set<Labels> to) {
    for (Member member : membersOf(selection)) {
      select(member, selection, Integer.MAX_VALUE).forEach(series -> to.add(series.labels()));
    }
  }

  public void addLabelNames(Selection selection, Set<String> to) {
    for (Member member : membersOf(selection)) {
      Selection asked = member.narrowed(selection);
      to.addAll(read(member, (block, hidden) -> block.labelNames(asked, hidden)));
    }
  }

  public void addLabelValues(String name, Selection selection, Set<String> to) {
    for (Member member : membersOf(selection)) {
      Selection asked = member.narrowed(selection);
      to.addAll(read(member, (block, hidden) -> block.labelValues(name, asked, hidden)));
    }
  }

  private List<Member> membersOf(Selection selection) {
    return members.stream().filter(member -> reachesInto(member.part, selection)).toList();
  }

  private static List<BlockSeries> select(Member member, Selection selection, int seriesMax) {
    Selection asked = member.narrowed(selection);
    return read(member, (block, hidden) -> block.select(asked, seriesMax, hidden));
  }

  @FunctionalInterface
  private interface Reading<T> {
    T of(Block block, Tombstones hidden) throws IOException;
  }

  private static <T> T read(Member member, Reading<T> reading) {
    Block block = member.lease.block();
    try {
      return reading.of(block, member.deletes.hiddenIn(block));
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
