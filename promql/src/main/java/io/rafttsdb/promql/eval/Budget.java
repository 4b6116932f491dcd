package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.Costs;
import io.rafttsdb.promql.value.QueryException.QueryCanceled;
import io.rafttsdb.promql.value.QueryException.QueryLimitExceeded;
import io.rafttsdb.promql.value.QueryException.QueryTimedOut;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.RequestBudget;
import java.util.Comparator;
import java.util.function.BooleanSupplier;

/**
 * Enforces one query's limits: values held at once, shared memory and time. Interrupting the thread
 * cancels the query. Not thread-safe.
 */
public final class Budget {

  /** Work between two deadline checks, in samples read or values computed. */
  private static final int WORK_BETWEEN_CHECKS = 1 << 16;

  /** So high that ordinary labels count for nothing. */
  private static final int LABEL_BYTES_PER_WORK = 256;

  /** Memory is reserved in units of this size: rarely, yet a small query stays small. */
  private static final long MEMORY_STEP_BYTES = 128 << 10;

  private final long samplesMax;
  private final long deadlineNanos;
  private final RequestBudget request;
  private final BooleanSupplier isStopped;
  private long done; // work up to the last check
  private long held;
  private long peak;
  private long work;
  private long keptBytes;
  private long reservedBytes;

  /** The deadline is on the scale of {@link System#nanoTime}. */
  public Budget(long samplesMax, long deadlineNanos, RequestBudget request) {
    this(samplesMax, deadlineNanos, request, () -> false);
  }

  private Budget(
      long samplesMax, long deadlineNanos, RequestBudget request, BooleanSupplier isStopped) {
    this.samplesMax = samplesMax;
    this.deadlineNanos = deadlineNanos;
    this.request = request;
    this.isStopped = isStopped;
  }

  /**
   * A budget for another thread of this query, cancelled by {@code isStopped}. The caller must end
   * it with {@link #dropAll}.
   */
  Budget ofPart(long samplesMax, BooleanSupplier isStopped) {
    return new Budget(samplesMax, deadlineNanos, request, isStopped);
  }

  /** Accounts for memory until it is dropped. Call it before allocating. */
  void keep(long bytes) {
    keptBytes += bytes;
    if (keptBytes > reservedBytes) {
      long steps = (keptBytes - reservedBytes + MEMORY_STEP_BYTES - 1) / MEMORY_STEP_BYTES;
      request.charge(steps * MEMORY_STEP_BYTES);
      reservedBytes += steps * MEMORY_STEP_BYTES;
    }
  }

  void drop(long bytes) {
    keptBytes -= bytes;
  }

  void dropAll() {
    request.release(reservedBytes);
    reservedBytes = 0;
    keptBytes = 0;
  }

  /** For memory that its holder releases piece by piece, or that is part of the result. */
  public Costs costs() {
    return new Kept(this);
  }

  public RequestBudget request() {
    return request;
  }

  /** Bytes currently accounted for; at the end of the query, those of the result. */
  public long keptBytes() {
    return keptBytes;
  }

  void check() {
    done += work;
    work = 0;
    if (Thread.currentThread().isInterrupted() || isStopped.getAsBoolean()) {
      throw new QueryCanceled();
    }
    if (System.nanoTime() - deadlineNanos > 0) {
      throw new QueryTimedOut();
    }
    request.checkDeadline();
  }

  /** Counts the work on one series; long labels take time to copy, compare and hash. */
  void work(Labels labels, long values) {
    work(values + labels.canonical().length / LABEL_BYTES_PER_WORK);
  }

  void work(long amount) {
    work += amount;
    if (work >= WORK_BETWEEN_CHECKS) {
      check();
    }
  }

  /** Counts each comparison as work, so that a long sort can time out or be cancelled. */
  <T> Comparator<T> counting(Comparator<T> order) {
    return (a, b) -> {
      work(1);
      return order.compare(a, b);
    };
  }

  long done() {
    return done + work;
  }

  /** How many more values may be held. */
  long left() {
    return samplesMax - held;
  }

  void hold(long values) {
    held += values;
    ensure(0);
  }

  public long peak() {
    return peak;
  }

  void release(long values) {
    held -= values;
  }

  /** Throws if holding {@code more} additional values, even briefly, would exceed the limit. */
  void ensure(long more) {
    peak = Math.max(peak, held + more);
    if (held + more > samplesMax) {
      throw new QueryLimitExceeded(
          "query processing would load too many samples into memory in query execution");
    }
  }

  /**
   * The memory that one operator retains: counted on allocation, released at the end or when the
   * data is passed on. Sizes assume a 64-bit JVM with compressed references, rounded up. A function
   * that keeps more than one column must count it here; QueryMemoryTest checks that.
   */
  static final class Kept implements Costs {

    /** Overhead of a small object, its list and map entries, and its array headers. */
    static final int ENTRY_BYTES = 96;

    /** Overhead of a label set beyond its bytes. */
    private static final long LABELS_BYTES = 48;

    private static final long COLUMN_BYTES = 24;

    private final Budget budget;
    private long bytes;
    private long values;

    Kept(Budget budget) {
      this.budget = budget;
    }

    static long of(Labels labels) {
      return LABELS_BYTES + labels.canonical().length;
    }

    static long of(Labels labels, Column column) {
      return ENTRY_BYTES + of(labels) + COLUMN_BYTES + column.cellBytes();
    }

    /** A series with an array of so many values. */
    static long of(Labels labels, int values) {
      return ENTRY_BYTES + of(labels) + (long) Double.BYTES * values;
    }

    @Override
    public void add(long more) {
      bytes += more;
      budget.keep(more);
    }

    /** Charges and allocates one of many builders. */
    ColumnBuilder newColumn(Grid grid) {
      add(2L * ENTRY_BYTES);
      return new ColumnBuilder(grid, this);
    }

    /** Raises the total to this much, for memory that is needed again for each series. */
    void atLeast(long total) {
      if (total > bytes) {
        add(total - bytes);
      }
    }

    @Override
    public void work(long amount) {
      budget.work(amount);
    }

    /** Adds memory whose values also count towards the query's limit, until {@link #release}. */
    void hold(long moreValues, long moreBytes) {
      values += moreValues;
      budget.hold(moreValues);
      add(moreBytes);
    }

    void release() {
      budget.release(values);
      values = 0;
    }

    void dropAll() {
      release();
      budget.drop(bytes);
      bytes = 0;
    }
  }

  /** Counts the samples that selectors find at each step, as Prometheus does. Not thread-safe. */
  static final class SampleCounts {

    private final long[] perStep;

    /**
     * Depth of enclosing subqueries. Inside one nothing is counted; its results are counted
     * instead.
     */
    private int subqueries;

    SampleCounts(int steps) {
      this.perStep = new long[steps];
    }

    void add(int step, long samples) {
      if (subqueries == 0) {
        perStep[step] += samples;
      }
    }

    void addAll(Column column) {
      if (subqueries == 0) {
        for (int i = 0; i < column.size(); i++) {
          if (column.has(i)) {
            perStep[column.step(i)]++;
          }
        }
      }
    }

    void enterSubquery() {
      subqueries++;
    }

    void leaveSubquery() {
      subqueries--;
    }

    long ofFirstStep() {
      return perStep.length == 0 ? 0 : perStep[0];
    }

    /** Counts the samples of a step-invariant expression at all steps after the first. */
    void repeat(long samples) {
      for (int step = 1; step < perStep.length && subqueries == 0; step++) {
        perStep[step] += samples;
      }
    }

    long[] perStep() {
      return perStep;
    }
  }
}
