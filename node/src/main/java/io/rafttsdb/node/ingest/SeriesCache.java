package io.rafttsdb.node.ingest;

import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.model.SampleBatch;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;

/**
 * Maps a hash of label bytes to a series ref, in 16 bytes per entry and without a copy of the
 * labels. An entry is only a hint that is verified against the storage's labels, so it is harmless
 * if it is lost, torn by a race or from another storage.
 *
 * <p>Thread-safe.
 */
final class SeriesCache {

  /** The largest table takes 128 MiB. Beyond that, series evict each other. */
  static final int SLOTS_MAX = 1 << 23;

  private static final int SLOTS_FIRST = 1 << 12;

  /** Adjacent slots that are probed for a hash. */
  private static final int WAYS = 4;

  private static final VarHandle WORD = MethodHandles.arrayElementVarHandle(long[].class);

  /** Alternating hashes and refs; a hash of 0 marks a free slot. */
  private volatile long[] table = new long[2 * SLOTS_FIRST];

  private volatile int used;

  /** The ref of the series with exactly these labels, or {@link SampleBatch#NO_REF}. */
  long find(long hash, byte[] message, int start, int end, ShardReader storage) {
    long[] words = table;
    for (int way = 0; way < WAYS; way++) {
      int slot = slot(hash, way, words);
      if ((long) WORD.getOpaque(words, slot) == hash) {
        long ref = (long) WORD.getOpaque(words, slot + 1);
        byte[][] labels = ref == SampleBatch.NO_REF ? null : storage.labelBytesOf(ref);
        if (labels != null && RawLabels.isSame(message, start, end, labels)) {
          return ref;
        }
      }
    }
    return SampleBatch.NO_REF;
  }

  /** Prefetches the memory that {@link #find} will read for a hash. The result is meaningless. */
  long touch(long hash, ShardReader storage) {
    long[] words = table;
    for (int way = 0; way < WAYS; way++) {
      int slot = slot(hash, way, words);
      if ((long) WORD.getOpaque(words, slot) == hash) {
        return touchSeries((long) WORD.getOpaque(words, slot + 1), storage);
      }
    }
    return 0;
  }

  /** Prefetches the labels of a series, if it exists. */
  private static long touchSeries(long ref, ShardReader storage) {
    byte[][] labels = ref == SampleBatch.NO_REF ? null : storage.labelBytesOf(ref);
    long read = 0;
    if (labels != null) {
      for (byte[] label : labels) {
        read += label.length;
      }
    }
    return read;
  }

  synchronized void put(long hash, long ref) {
    if (used > table.length / 4 && table.length < 2 * SLOTS_MAX) {
      grow();
    }
    if (place(table, hash, ref)) {
      used++;
    }
  }

  /** Whether a free slot was taken. */
  private static boolean place(long[] words, long hash, long ref) {
    for (int way = 0; way < WAYS; way++) {
      int slot = slot(hash, way, words);
      long present = (long) WORD.getOpaque(words, slot);
      if (present == 0 || present == hash) {
        set(words, slot, hash, ref);
        return present == 0;
      }
    }
    set(words, slot(hash, (int) (hash >>> 62), words), hash, ref);
    return false;
  }

  private static void set(long[] words, int slot, long hash, long ref) {
    WORD.setOpaque(words, slot + 1, ref);
    WORD.setOpaque(words, slot, hash);
  }

  private void grow() {
    long[] old = table;
    long[] words = new long[old.length * 2];
    int placed = 0;
    for (int slot = 0; slot < old.length; slot += 2) {
      if (old[slot] != 0 && place(words, old[slot], old[slot + 1])) {
        placed++;
      }
    }
    used = placed;
    table = words;
  }

  private static int slot(long hash, int way, long[] words) {
    return 2 * ((int) (hash >>> 17) + way & words.length / 2 - 1);
  }
}
