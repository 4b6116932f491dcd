package io.rafttsdb.storage.head;

import io.rafttsdb.storage.block.Intervals;
import io.rafttsdb.storage.head.ChunkStore.ChunkLease;
import io.rafttsdb.storage.head.HeadReader.UnreadSeries;
import io.rafttsdb.storage.index.Refs;
import io.rafttsdb.storage.model.ImmutableHeadRange;
import io.rafttsdb.storage.model.Labels;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The out-of-order samples of one aligned range as of their cut. A series' chunks are merged into
 * non-overlapping ones on demand. Label sets are unique, because all series were live at the cut.
 * Immutable.
 */
public final class ImmutableOutOfOrderHead implements ImmutableHead {

  private final ImmutableHeadRange range;
  private final long[] refs;
  private final MemSeries[] series;
  private final OutOfOrder[] samples;
  private final long sampleCount;
  private final long bytes;

  /** What was deleted after the cut. */
  private final HeadDeletes later;

  /** Collects series in ref order. Not thread-safe, and unusable after build. */
  static final class Builder {
    private final long[] refs;
    private final MemSeries[] series;
    private final OutOfOrder[] samples;
    private int count;
    private long sampleCount;
    private long bytes;

    Builder(int seriesMax) {
      refs = new long[seriesMax];
      series = new MemSeries[seriesMax];
      samples = new OutOfOrder[seriesMax];
    }

    void add(MemSeries[] added, OutOfOrder[] has, int addedCount) {
      System.arraycopy(added, 0, series, count, addedCount);
      System.arraycopy(has, 0, samples, count, addedCount);
      for (int i = 0; i < addedCount; i++) {
        refs[count + i] = added[i].ref;
        sampleCount += has[i].sampleCount();
        bytes += has[i].bytes();
      }
      count += addedCount;
    }

    ImmutableOutOfOrderHead build(ImmutableHeadRange range) {
      return new ImmutableOutOfOrderHead(range, this);
    }
  }

  private ImmutableOutOfOrderHead(ImmutableHeadRange range, Builder parts) {
    boolean isFull = parts.count == parts.refs.length;
    this.range = range;
    this.refs = isFull ? parts.refs : Arrays.copyOf(parts.refs, parts.count);
    this.series = isFull ? parts.series : Arrays.copyOf(parts.series, parts.count);
    this.samples = isFull ? parts.samples : Arrays.copyOf(parts.samples, parts.count);
    this.sampleCount = parts.sampleCount;
    this.bytes = parts.bytes;
    this.later = HeadDeletes.NONE;
  }

  private ImmutableOutOfOrderHead(ImmutableOutOfOrderHead same, HeadDeletes later) {
    this.range = same.range;
    this.refs = same.refs;
    this.series = same.series;
    this.samples = same.samples;
    this.sampleCount = same.sampleCount;
    this.bytes = same.bytes;
    this.later = later;
  }

  /** Returns a copy with deletes made after the cut, which its block does not include. */
  ImmutableOutOfOrderHead without(HeadDeletes deletes) {
    return deletes.isEmpty() ? this : new ImmutableOutOfOrderHead(this, later.and(deletes));
  }

  /** Deletes [minMs, maxMs] in some series. */
  ImmutableOutOfOrderHead delete(Refs unwanted, long minMs, long maxMs) {
    HeadDeletes.Rows deletes = new HeadDeletes.Rows();
    for (int i = 0; i < unwanted.count(); i++) {
      if (samplesOf(unwanted.get(i)) != null) {
        deletes.add(unwanted.get(i), minMs, maxMs);
      }
    }
    return without(deletes.build());
  }

  Intervals deletedLater(long ref) {
    return later.of(ref);
  }

  @Override
  public ImmutableHeadRange range() {
    return range;
  }

  @Override
  public long sampleCount() {
    return sampleCount;
  }

  @Override
  public long bytes() {
    return bytes;
  }

  @Override
  public ChunkLease hold() {
    return ChunkLease.MEMORY;
  }

  int seriesCount() {
    return refs.length;
  }

  MemSeries series(int i) {
    return series[i];
  }

  OutOfOrder samples(int i) {
    return samples[i];
  }

  /** Returns a series' samples as of the cut, or null. */
  @Nullable OutOfOrder samplesOf(long ref) {
    int place = Arrays.binarySearch(refs, ref);
    return place < 0 ? null : samples[place];
  }

  @Override
  public List<UnreadSeries> all() {
    return IntStream.range(0, refs.length).mapToObj(this::unread).toList();
  }

  private UnreadSeries unread(int i) {
    Labels labels = series[i].labels();
    return new UnreadSeries(
        labels, () -> samples[i].toChunkSeries(labels, range.upToMs() - range.fromMs()));
  }
}
