package io.rafttsdb.node.admission;

import static java.util.stream.Collectors.toMap;

import com.sun.management.GarbageCollectorMXBean;
import com.sun.management.GcInfo;
import io.rafttsdb.raft.ReplicaStatus;
import io.rafttsdb.raft.ShardReplica;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Says how much heap a node's data need, instead of running out of it at each start. */
public final class HeapWatchdog implements AutoCloseable {

  /** Above this share after a collection, collections follow ever faster. */
  private static final double FULL = 0.92;

  /** Of G1, Serial and Parallel. The concurrent collectors have none. */
  private static final Set<String> FULL_COLLECTORS =
      Set.of("G1 Old Generation", "MarkSweepCompact", "PS MarkSweep");

  private static final Duration PAUSE = Duration.ofMillis(50);

  private final HeapUse use;
  private final long heapBytes;
  private final Supplier<Progress> progress;
  private final Consumer<String> tooSmall;
  private final CountDownLatch closed = new CountDownLatch(1);
  private final Thread thread = Thread.ofPlatform().daemon().name("heap").unstarted(this::run);

  public HeapWatchdog(
      HeapUse use, long heapBytes, Supplier<Progress> progress, Consumer<String> tooSmall) {
    this.use = use;
    this.heapBytes = heapBytes;
    this.progress = progress;
    this.tooSmall = tooSmall;
  }

  /** The Head's memory so far (0 if unknown), and the replayed share of the log, 0 to 1. */
  public record Progress(long headBytes, double part, boolean isOver) {

    /** Over a node's replicas; without any, replay has not begun. */
    public static Progress of(List<ShardReplica> shards) {
      long headBytes = 0;
      double part = 1;
      for (ShardReplica each : shards) {
        ReplicaStatus status = each.status();
        headBytes += each.storage().memoryBytes();
        if (!each.hasCaughtUp()) { // under writes, apply is always a little behind
          double committed = Math.max(1, status.commitIndex());
          part = Math.min(part, Math.max(0, status.appliedIndex()) / committed);
        }
      }
      return new Progress(headBytes, part, !shards.isEmpty() && part >= 1);
    }
  }

  public void start() {
    thread.start();
  }

  private void run() {
    try {
      boolean isOver = false;
      while (!isOver && !check()) {
        isOver = closed.await(PAUSE.toMillis(), TimeUnit.MILLISECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  boolean check() {
    Progress now = progress.get();
    if (now.isOver) {
      return true;
    }
    if (use.afterCollection() < FULL) {
      return false;
    }
    tooSmall.accept(message(now));
    return true;
  }

  private String message(Progress now) {
    long headBytes = (long) (now.headBytes / Math.max(now.part, 0.1));
    long neededBytes =
        now.headBytes == 0
            ? 2 * heapBytes
            : Math.max(heapBytes + heapBytes / 4, HeapPlan.heapBytesFor(headBytes));
    return "this node's data does not fit into a Java heap of "
        + megabytes(heapBytes)
        + " MiB: the heap filled up during loading. It needs about "
        + megabytes(neededBytes)
        + " MiB: start the node with -Xmx"
        + megabytes(neededBytes)
        + "m in RAFT_TSDB_JAVA_OPTS. Nothing is lost";
  }

  private static long megabytes(long bytes) {
    return Math.ceilDiv(bytes, 1L << 20);
  }

  @Override
  public void close() {
    closed.countDown();
  }

  /** The share of the heap that was live after the last full collection; 0 before the first. */
  @FunctionalInterface
  public interface HeapUse {

    double afterCollection();

    /**
     * Counts only full collections from now on. Others leave garbage, and an earlier one may be
     * days old when a node loads its data again to heal: either would refuse data that fits.
     */
    static HeapUse ofThisProcess() {
      Map<GarbageCollectorMXBean, Long> earlier =
          ManagementFactory.getPlatformMXBeans(GarbageCollectorMXBean.class).stream()
              .filter(each -> FULL_COLLECTORS.contains(each.getName()))
              .collect(toMap(each -> each, GarbageCollectorMXBean::getCollectionCount));
      return () ->
          earlier.entrySet().stream()
              .filter(each -> each.getKey().getCollectionCount() > each.getValue())
              .map(each -> each.getKey().getLastGcInfo())
              .filter(Objects::nonNull)
              .mapToDouble(HeapUse::part)
              .max()
              .orElse(0);
    }

    private static double part(GcInfo collection) {
      Map<String, MemoryUsage> after = collection.getMemoryUsageAfterGc();
      long liveBytes =
          ManagementFactory.getMemoryPoolMXBeans().stream()
              .filter(pool -> pool.getType() == MemoryType.HEAP)
              .map(pool -> after.get(pool.getName()))
              .filter(Objects::nonNull)
              .mapToLong(MemoryUsage::getUsed)
              .sum();
      return (double) liveBytes / Runtime.getRuntime().maxMemory();
    }
  }
}
