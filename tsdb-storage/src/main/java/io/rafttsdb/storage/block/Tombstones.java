package io.rafttsdb.storage.block;

import io.rafttsdb.storage.block.Intervals.Interval;
import io.rafttsdb.storage.file.ChannelFile;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.file.DiskOutput;
import io.rafttsdb.storage.file.FileScanner;
import io.rafttsdb.storage.file.ReadableFile;
import io.rafttsdb.storage.index.Refs;
import io.rafttsdb.storage.model.BudgetScope;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.LongStream;

/**
 * The deleted intervals of a block's series. Immutable, and compact because one delete may affect
 * every series.
 */
public final class Tombstones {

  public static final Tombstones NONE = new Tombstones(Collections.emptySortedMap());

  /** Memory of a series: its id, and a reference to its intervals. */
  static final int SERIES_BYTES = Long.BYTES + Integer.BYTES;

  /** Magic and version. */
  static final int HEADER_BYTES = 5;

  /** Limit on the different intervals that are remembered so that series can share them. */
  private static final int SHARED_MAX = 256;

  private static final int MAGIC = 0x0130ba30;
  private static final int VERSION = 1;

  /** Series ids in the block's index, ascending. */
  private final long[] ids;

  /** The intervals of each series, never empty. Many series may share one instance. */
  private final Intervals[] deleted;

  /** Takes non-empty intervals, keyed by series id in the block's index. */
  public Tombstones(SortedMap<Long, Intervals> bySeries) {
    this(
        bySeries.keySet().stream().mapToLong(Long::longValue).toArray(),
        bySeries.values().toArray(Intervals[]::new));
  }

  private Tombstones(long[] ids, Intervals[] deleted) {
    for (int i = 0; i < ids.length; i++) {
      if (ids[i] < 0 || deleted[i].isEmpty()) {
        throw new IllegalArgumentException(
            "expected deleted ranges of series " + ids[i] + ", got none");
      }
    }
    this.ids = ids;
    this.deleted = deleted;
  }

  static Tombstones of(Refs series, Intervals deleted) {
    long[] ids = new long[series.count()];
    Arrays.setAll(ids, series::get);
    Intervals[] ofEach = new Intervals[ids.length];
    Arrays.fill(ofEach, deleted);
    return new Tombstones(ids, ofEach);
  }

  public Intervals of(long seriesId) {
    int place = Arrays.binarySearch(ids, seriesId);
    return place < 0 ? Intervals.NONE : deleted[place];
  }

  public LongStream series() {
    return Arrays.stream(ids);
  }

  public boolean isEmpty() {
    return ids.length == 0;
  }

  public long count() {
    return Arrays.stream(deleted).mapToLong(ranges -> ranges.ranges().size()).sum();
  }

  public Tombstones with(Tombstones more) {
    return with(more, BudgetScope.unlimited());
  }

  /** As {@link #with(Tombstones)}, for a query. */
  public Tombstones with(Tombstones more, BudgetScope budget) {
    if (isEmpty() || more.isEmpty()) {
      return isEmpty() ? more : this;
    }
    int count = ids.length + (int) more.series().filter(id -> of(id).isEmpty()).count();
    budget.charge((long) SERIES_BYTES * count);
    long[] allIds = new long[count];
    Intervals[] all = new Intervals[count];
    Map<List<Intervals>, Intervals> joined = new HashMap<>();
    int mine = 0;
    int its = 0;
    for (int i = 0; i < count; i++) {
      if (its == more.ids.length || (mine < ids.length && ids[mine] < more.ids[its])) {
        allIds[i] = ids[mine];
        all[i] = deleted[mine++];
      } else if (mine == ids.length || more.ids[its] < ids[mine]) {
        allIds[i] = more.ids[its];
        all[i] = more.deleted[its++];
      } else {
        allIds[i] = ids[mine];
        all[i] =
            shared(
                joined,
                List.of(deleted[mine++], more.deleted[its++]),
                both -> both.getFirst().with(both.getLast()));
      }
    }
    return new Tombstones(allIds, all);
  }

  private static <K> Intervals shared(Map<K, Intervals> known, K key, Function<K, Intervals> make) {
    if (known.size() == SHARED_MAX) {
      known.clear();
    }
    return known.computeIfAbsent(key, make);
  }

  static Tombstones read(Path path) throws IOException {
    try (ChannelFile file = ChannelFile.open(path, bytes -> {})) {
      return read(file);
    }
  }

  static Tombstones read(ReadableFile file) throws IOException {
    FileScanner header = new FileScanner(file, 0, file.sizeBytes());
    if (header.remaining() < HEADER_BYTES + Integer.BYTES) {
      throw header.corrupt("tombstones of 9 bytes or more", header.remaining() + " bytes");
    }
    header.header(MAGIC, VERSION, "tombstones");
    long end = file.sizeBytes() - Integer.BYTES;
    FileScanner sum = new FileScanner(file, HEADER_BYTES, file.sizeBytes());
    sum.startChecksum();
    sum.skip(end - HEADER_BYTES);
    sum.checkChecksum("the tombstones");
    FileScanner in = new FileScanner(file, HEADER_BYTES, end);
    // Our own files are sorted, so a series' first range needs no entry in a map.
    LongStream.Builder ascending = LongStream.builder();
    List<Intervals> firstRanges = new ArrayList<>();
    Map<List<Interval>, Intervals> known = new HashMap<>();
    long highestId = -1;
    SortedMap<Long, List<Interval>> others = new TreeMap<>();
    while (in.remaining() > 0) {
      long id = in.uvarint();
      long minMs = in.zigzag();
      long maxMs = in.zigzag();
      if (id < 0 || minMs > maxMs) {
        throw in.corrupt("a valid deleted range", "[" + minMs + ", " + maxMs + "] of series " + id);
      }
      Interval range = new Interval(minMs, maxMs);
      if (id > highestId) {
        highestId = id;
        ascending.add(id);
        firstRanges.add(shared(known, List.of(range), Intervals::of));
      } else {
        others.computeIfAbsent(id, none -> new ArrayList<>()).add(range);
      }
    }
    SortedMap<Long, Intervals> bySeries = new TreeMap<>();
    others.forEach((id, ranges) -> bySeries.put(id, Intervals.of(ranges)));
    return new Tombstones(ascending.build().toArray(), firstRanges.toArray(Intervals[]::new))
        .with(new Tombstones(bySeries));
  }

  public void write(Disk disk, Path path) throws IOException {
    try (DiskOutput out = new DiskOutput(disk.create(path))) {
      out.putInt(MAGIC);
      out.putByte(VERSION);
      out.startChecksum();
      for (int i = 0; i < ids.length; i++) {
        for (Interval range : deleted[i].ranges()) {
          out.putUvarint(ids[i]);
          out.putZigzag(range.minMs());
          out.putZigzag(range.maxMs());
        }
      }
      out.putChecksum();
      out.force();
    }
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Tombstones tombstones
        && Arrays.equals(ids, tombstones.ids)
        && Arrays.equals(deleted, tombstones.deleted);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(ids) * 31 + Arrays.hashCode(deleted);
  }

  @Override
  public String toString() {
    return count() + " deleted ranges of " + ids.length + " series";
  }
}
