package io.rafttsdb.node.admission;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.VMOption;
import io.rafttsdb.raft.schedule.LoopFailures;
import io.rafttsdb.raft.schedule.Rounds;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Gives memory back to the system. G1 shrinks the heap only in a concurrent collection, and under
 * steady writes a heap that has grown in a burst would not see one for hours.
 */
public final class HeapTrimmer implements AutoCloseable {
  static final Duration PAUSE = Duration.ofMinutes(1);

  /** For a heap whose size has settled. */
  static final Duration SETTLED_PAUSE = Duration.ofMinutes(10);

  /**
   * A pause is at least so many times as long as the collection, which bounds its cost in a large
   * heap.
   */
  private static final int PAUSE_FACTOR = 20;

  /**
   * A heap is not too large while its collections take more than this share of the time. G1 would
   * grow it again at once.
   */
  private static final double BUSY_SHARE = 0.05;

  /** The JVM, or a test. */
  interface Heap {
    long committedBytes();

    /** Of all collections so far. */
    Duration collectingTime();

    /** Returns how long it took. */
    Duration collect();
  }

  private final Rounds thread = new Rounds("heap-trimmer", this::round);
  private final Heap heap;
  private final BooleanSupplier isSplitting;

  // Owned by the thread.
  private Duration pause = PAUSE;
  private Duration collectingTime = Duration.ZERO;
  private long trimmedBytes;
  private boolean isShrinking;
  private Duration sinceTrimmed = Duration.ZERO;

  /**
   * For a heap that has grown since it was trimmed. It doubles while that keeps happening: the load
   * then needs the memory, and pays for each trimming with collections and page faults.
   */
  private Duration grownPause = PAUSE;

  /**
   * Writes wait for a split, so it gets no collection that would take its CPU time and its room.
   */
  public HeapTrimmer(BooleanSupplier isSplitting) {
    this(new OwnHeap(), isSplitting);
  }

  HeapTrimmer(Heap heap, BooleanSupplier isSplitting) {
    this.isSplitting = isSplitting;
    this.heap = heap;
  }

  /** Does nothing where a collection would stop the process, as without the launcher's options. */
  public void start(LoopFailures failures) {
    thread.startAfter(PAUSE, failures);
  }

  Duration round() {
    Duration collectingBefore = collectingTime;
    collectingTime = heap.collectingTime();
    boolean isBusy =
        collectingTime.minus(collectingBefore).toMillis() > BUSY_SHARE * pause.toMillis();
    sinceTrimmed = sinceTrimmed.plus(pause);
    pause = isBusy || isSplitting.getAsBoolean() ? PAUSE : trimIfDue();
    return pause;
  }

  /** Returns the pause before the next round. */
  private Duration trimIfDue() {
    long before = heap.committedBytes();
    boolean hasGrown = isLarger(before, trimmedBytes);
    if (sinceTrimmed.compareTo(hasGrown ? grownPause : isShrinking ? PAUSE : SETTLED_PAUSE) < 0) {
      return PAUSE;
    }
    Duration took = heap.collect();
    sinceTrimmed = Duration.ZERO;
    trimmedBytes = heap.committedBytes();
    // Old garbage that one collection finds is freed after it, so the next may shrink the heap
    // further.
    isShrinking = isLarger(before, trimmedBytes);
    grownPause =
        hasGrown ? Collections.min(List.of(grownPause.multipliedBy(2), SETTLED_PAUSE)) : PAUSE;
    return Collections.max(List.of(PAUSE, took.multipliedBy(PAUSE_FACTOR)));
  }

  private static boolean isLarger(long bytes, long otherBytes) {
    return bytes > otherBytes + otherBytes / 10;
  }

  @Override
  public void close() {
    thread.close();
  }

  private static final class OwnHeap implements Heap {
    /** A tighter heap would cost a node at rest more collections than the memory is worth. */
    private static final long SMALL_BYTES = 192 << 20;

    private static final String FREE_MAX = "MaxHeapFreeRatio";

    @Override
    public long committedBytes() {
      return Runtime.getRuntime().totalMemory();
    }

    @Override
    public Duration collectingTime() {
      return Duration.ofMillis(
          ManagementFactory.getGarbageCollectorMXBeans().stream()
              .mapToLong(GarbageCollectorMXBean::getCollectionTime)
              .sum());
    }

    @Override
    public Duration collect() {
      long startNanos = System.nanoTime();
      if (committedBytes() > SMALL_BYTES
          && isOn("UseG1GC")
          && isOn("ExplicitGCInvokesConcurrent")) {
        collectTightly();
      }
      return Duration.ofNanos(System.nanoTime() - startNanos);
    }

    /**
     * Leaves only as much free as G1 needs, 40 % by default, unless the user has chosen a maximum.
     */
    private static synchronized void collectTightly() {
      HotSpotDiagnosticMXBean jvm =
          ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
      VMOption usual = jvm.getVMOption(FREE_MAX);
      if (usual.getOrigin() != VMOption.Origin.DEFAULT
          && usual.getOrigin() != VMOption.Origin.MANAGEMENT) {
        System.gc();
        return;
      }
      jvm.setVMOption(FREE_MAX, jvm.getVMOption("MinHeapFreeRatio").getValue());
      try {
        System.gc();
      } finally {
        jvm.setVMOption(FREE_MAX, usual.getValue());
      }
    }

    private static boolean isOn(String option) {
      try {
        HotSpotDiagnosticMXBean jvm =
            ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
        return jvm != null && Boolean.parseBoolean(jvm.getVMOption(option).getValue());
      } catch (IllegalArgumentException e) {
        return false; // another kind of JVM
      }
    }
  }
}
