package io.rafttsdb.storage.model;

import java.util.Comparator;
import java.util.function.LongConsumer;

/**
 * What one piece of work has charged to a {@link RequestBudget}; closing it gives all of that back.
 * It goes to the request's budget only in coarse steps, so it is cheap enough for inner loops.
 * Sizes assume a 64-bit JVM with compressed references. Not thread-safe.
 */
public final class BudgetScope implements AutoCloseable {

  /** An entry of a hash table or a tree, with its slot. */
  public static final int ENTRY_BYTES = 48;

  /** A reference in a list that grows, or that is sorted. */
  public static final int SLOT_BYTES = 8;

  /** The object and the array header of a string or a label set. */
  private static final int TEXT_BYTES = 44;

  /** The request's budget is charged at most this much more than is used. */
  public static final int STEP_BYTES = 16 << 10;

  /** More than this is given back when it is no longer used. */
  private static final int SPARE_BYTES_MAX = 64 << 10;

  /** The deadline is checked after as much work as copying this many bytes. */
  private static final int WORK_BYTES_MAX = 256 << 10;

  /** One unit of work, such as visiting a series, counts as copying this many bytes. */
  private static final int BYTES_PER_WORK = 256;

  /** Matching this many characters counts as one unit of work. */
  private static final int CHARS_PER_WORK = 8;

  private final RequestBudget request;
  private long usedBytes;
  private long chargedBytes; // to the request; at least usedBytes
  private long workBytes; // since the deadline was last checked

  public BudgetScope(RequestBudget request) {
    this.request = request;
  }

  public static BudgetScope unlimited() {
    return new BudgetScope(RequestBudget.UNLIMITED);
  }

  /** Charges the growth of a buffer directly to a budget, and releases a negative one. */
  public static LongConsumer growthOf(RequestBudget budget) {
    return bytes -> {
      if (bytes >= 0) {
        budget.charge(bytes);
      } else {
        budget.release(-bytes);
      }
    };
  }

  /** For work on other threads, which can't share a scope. */
  public RequestBudget request() {
    return request;
  }

  /** Another scope of the same request, for memory that is freed sooner. */
  public BudgetScope nested() {
    request.checkDeadline(); // many short scopes would otherwise never check
    return new BudgetScope(request);
  }

  /** Call it before allocating, or right after a single item whose size was not known. */
  public void charge(long bytes) {
    long missing = usedBytes + bytes - chargedBytes;
    if (missing > 0) {
      long more = Math.max(missing, STEP_BYTES);
      request.charge(more);
      chargedBytes += more;
    }
    usedBytes += bytes;
  }

  /** Charges memory, and counts the work of filling it. */
  public void fill(long bytes) {
    charge(bytes);
    workOnBytes(bytes);
  }

  public void release(long bytes) {
    shrinkTo(usedBytes - bytes);
  }

  public long usedBytes() {
    return usedBytes;
  }

  /** Releases everything above this amount. */
  public void shrinkTo(long bytes) {
    usedBytes = Math.min(usedBytes, bytes);
    if (chargedBytes - usedBytes > SPARE_BYTES_MAX) {
      request.release(chargedBytes - usedBytes);
      chargedBytes = usedBytes;
    }
  }

  /** Counts work, such as series visited, and checks the deadline when enough has added up. */
  public void work(long units) {
    workOnBytes(units * BYTES_PER_WORK);
  }

  /** Counts work that takes about as long as copying this many bytes. */
  public void workOnBytes(long bytes) {
    workBytes += bytes;
    if (workBytes >= WORK_BYTES_MAX) {
      workBytes = 0;
      request.checkDeadline();
    }
  }

  /** Counts the work of matching or scanning a text. */
  public void workOn(String text) {
    work(1 + text.length() / CHARS_PER_WORK);
  }

  /** Matches a value as part of the work; the deadline is checked even during a long match. */
  public boolean matches(Matcher matcher, String value) {
    workOn(value);
    return matcher.matches(value, request);
  }

  /** Counts each comparison as work, so that a long sort can time out. */
  public <T> Comparator<T> counting(Comparator<T> order) {
    return (a, b) -> {
      work(1);
      return order.compare(a, b);
    };
  }

  public static long bytesOf(Labels labels) {
    return bytesOfLabels(labels.canonical().length);
  }

  public static long bytesOfLabels(long canonicalLength) {
    return TEXT_BYTES + canonicalLength;
  }

  public static long bytesOf(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) > 0xff) {
        return TEXT_BYTES + 2L * text.length();
      }
    }
    return TEXT_BYTES + (long) text.length();
  }

  /** Gives everything back. The scope may be used again. */
  @Override
  public void close() {
    request.release(chargedBytes);
    chargedBytes = 0;
    usedBytes = 0;
  }
}
