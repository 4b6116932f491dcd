package io.rafttsdb.storage.index;

import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.file.DiskOutput;
import io.rafttsdb.storage.file.FileScanner;
import io.rafttsdb.storage.file.ReadableFile;
import io.rafttsdb.storage.file.ScratchFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;

/**
 * Groups any number of values by their unsigned keys, in 6 MB of heap. A key's values keep the
 * order in which they were added. Not thread-safe.
 *
 * <p>Sorted runs go to a scratch file, and are merged at the end. For each key, a run has uvarints
 * for the key, the count and the values; a checksum ends it. Keys and values are differences from
 * the one before, so ascending values take little room.
 */
final class ExternalSort implements Closeable {

  /** A little below a power of two, so that no array takes a further region of the heap. */
  private static final int RUN_VALUES_MAX = 256_000;

  private static final int MERGED_RUNS_MAX = 2048;
  private static final int WINDOW_BYTES = 1 << 10;
  private static final int DIGIT_BITS = 11;

  private final Disk disk;
  private final Path path;
  private final int runValuesMax;
  private final int mergedRunsMax;
  private ScratchFile scratch;
  private List<Run> runs = new ArrayList<>();
  private Buffer buffer = new Buffer();

  private record Run(long start, long end) {}

  /** The names of its scratch files begin with {@code path}. */
  ExternalSort(Disk disk, Path path) {
    this(disk, path, RUN_VALUES_MAX, MERGED_RUNS_MAX);
  }

  ExternalSort(Disk disk, Path path, int runValuesMax, int mergedRunsMax) {
    this.disk = disk;
    this.path = path;
    this.runValuesMax = runValuesMax;
    this.mergedRunsMax = mergedRunsMax;
    this.scratch = new ScratchFile(disk, path);
  }

  /** Keys in ascending order. All values of a key must be taken before the next key. */
  interface Groups {
    boolean nextKey() throws IOException;

    long key();

    long count();

    int nextValue() throws IOException;
  }

  void add(long key, int value) throws IOException {
    if (buffer.size == runValuesMax) {
      spill();
    }
    buffer.add(key, value);
  }

  /** Ends the adding. The result is valid until this is closed. */
  Groups sorted() throws IOException {
    spill();
    buffer = new Buffer();
    for (int level = 1; runs.size() > mergedRunsMax; level++) {
      try (ScratchFile lower = scratch) {
        ReadableFile file = lower.written();
        List<Run> shorter = runs;
        runs = new ArrayList<>();
        scratch = new ScratchFile(disk, path.resolveSibling(path.getFileName() + "-" + level));
        for (int i = 0; i < shorter.size(); i += mergedRunsMax) {
          write(new Merge(file, shorter.subList(i, Math.min(i + mergedRunsMax, shorter.size()))));
        }
      }
    }
    return new Merge(scratch.written(), runs);
  }

  private void spill() throws IOException {
    buffer.sort();
    write(buffer);
    buffer.size = 0;
  }

  private void write(Groups groups) throws IOException {
    DiskOutput out = scratch.out();
    long start = out.position();
    out.startChecksum();
    for (long key = 0; groups.nextKey(); key = groups.key()) {
      out.putUvarint(groups.key() - key);
      out.putUvarint(groups.count());
      int previous = 0;
      for (long left = groups.count(); left > 0; left--) {
        int value = groups.nextValue();
        out.putUvarint(Integer.toUnsignedLong(value - previous));
        previous = value;
      }
    }
    out.putChecksum();
    runs.add(new Run(start, out.position()));
  }

  @Override
  public void close() throws IOException {
    scratch.close();
  }

  /** The values of the next run. */
  private static final class Buffer implements Groups {
    private long[] keys = new long[RUN_VALUES_MAX >> 10];
    private int[] values = new int[keys.length];
    private long[] spareKeys = {};
    private int[] spareValues = {};
    private int size;
    private int keyStart;
    private int keyEnd;
    private int next;

    void add(long key, int value) {
      if (size == keys.length) {
        keys = Arrays.copyOf(keys, 2 * size);
        values = Arrays.copyOf(values, 2 * size);
      }
      keys[size] = key;
      values[size++] = value;
    }

    /** A stable radix sort, which skips the bits that all keys share. */
    void sort() {
      if (spareKeys.length < keys.length) {
        spareKeys = new long[keys.length];
        spareValues = new int[keys.length];
      }
      long differing = 0;
      for (int i = 0; i < size; i++) {
        differing |= keys[i] ^ keys[0];
      }
      while (differing != 0) {
        int shift = Long.numberOfTrailingZeros(differing);
        sortByDigit(shift);
        differing &= (-1L << DIGIT_BITS) << shift;
      }
      next = 0;
    }

    private void sortByDigit(int shift) {
      long[] fromKeys = keys;
      int[] fromValues = values;
      keys = spareKeys;
      values = spareValues;
      spareKeys = fromKeys;
      spareValues = fromValues;
      int[] starts = new int[(1 << DIGIT_BITS) + 1];
      for (int i = 0; i < size; i++) {
        starts[digit(fromKeys[i], shift) + 1]++;
      }
      for (int i = 1; i < starts.length; i++) {
        starts[i] += starts[i - 1];
      }
      for (int i = 0; i < size; i++) {
        int to = starts[digit(fromKeys[i], shift)]++;
        keys[to] = fromKeys[i];
        values[to] = fromValues[i];
      }
    }

    private static int digit(long key, int shift) {
      return (int) (key >>> shift) & ((1 << DIGIT_BITS) - 1);
    }

    @Override
    public boolean nextKey() {
      keyStart = next;
      keyEnd = next;
      while (keyEnd < size && keys[keyEnd] == keys[keyStart]) {
        keyEnd++;
      }
      return keyStart < size;
    }

    @Override
    public long key() {
      return keys[keyStart];
    }

    @Override
    public long count() {
      return (long) keyEnd - keyStart;
    }

    @Override
    public int nextValue() {
      return values[next++];
    }
  }

  private static final class RunCursor {
    private final FileScanner in;
    private long key;
    private long left;
    private int value;

    RunCursor(ReadableFile file, Run run) throws IOException {
      in = new FileScanner(file, run.start(), run.end(), WINDOW_BYTES);
    }

    /** Among equal keys the earlier run comes first. */
    static int compare(RunCursor one, RunCursor other) {
      return one.key == other.key
          ? Long.compare(one.in.position(), other.in.position())
          : Long.compareUnsigned(one.key, other.key);
    }
  }

  private static final class Merge implements Groups {
    private final Queue<RunCursor> waiting = new PriorityQueue<>(RunCursor::compare);

    /** The runs that still have values of the current key. */
    private final Queue<RunCursor> current = new ArrayDeque<>();

    private long key;
    private long count;

    Merge(ReadableFile file, List<Run> runs) throws IOException {
      for (Run run : runs) {
        advance(new RunCursor(file, run));
      }
    }

    private void advance(RunCursor run) throws IOException {
      if (run.in.remaining() == Integer.BYTES) {
        run.in.checkChecksum("a sorted run");
        return;
      }
      run.key += run.in.uvarint();
      run.left = run.in.uvarint();
      run.value = 0;
      waiting.add(run);
    }

    @Override
    public boolean nextKey() {
      if (waiting.isEmpty()) {
        return false;
      }
      key = waiting.element().key;
      count = 0;
      while (!waiting.isEmpty() && waiting.element().key == key) {
        count += waiting.element().left;
        current.add(waiting.remove());
      }
      return true;
    }

    @Override
    public long key() {
      return key;
    }

    @Override
    public long count() {
      return count;
    }

    @Override
    public int nextValue() throws IOException {
      RunCursor run = current.element();
      run.value += (int) run.in.uvarint();
      int value = run.value;
      if (--run.left == 0) {
        advance(current.remove());
      }
      return value;
    }
  }
}
