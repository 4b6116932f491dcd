package io.rafttsdb.node.ingest.influx;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.node.ingest.Refusals;
import io.rafttsdb.node.ingest.influx.LineParser.Point;
import io.rafttsdb.node.ingest.influx.LineParser.Time;
import io.rafttsdb.node.text.ByteSearch;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.RequestBudget;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.BitSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The exact time of a request's first sample in each series and millisecond. The storage keeps only
 * milliseconds, so it would take a second event with the same value for a harmless repeat.
 *
 * <p>Nothing is noted while all times lie equally far into their millisecond, as those of most
 * senders do, since no two of them can collide. At the first other time, the lines before it are
 * read again.
 *
 * <p>An entry for each sample would take several times the memory of the request. So a line is only
 * noted by its offset, and is read again if a later one may have a series and the millisecond in
 * common with it. The tables hold 64-bit hashes instead of labels. For one thread.
 */
final class TakenMilliseconds {

  /** Replaces the offset of a line once its samples have entries. */
  private static final int EXPANDED = -1;

  private static final int NO_TIME = -1;

  /** 2^64 divided by the golden ratio, which spreads similar inputs well. */
  private static final long MULTIPLIER = 0x9e3779b97f4a7c15L;

  private static final VarHandle WORD =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  /** Differs by request, so that no input can be prepared to crowd one part of the table. */
  private final long seed = mix(0, System.nanoTime());

  private final Supplier<LineParser<PointLabels>> parsers;
  private final BudgetScope meter;
  private final IntsByHash firstLines;
  private final IntsByHash extraNanos;

  private int firstNanos = NO_TIME;

  /** Null as long as nothing is noted. */
  private @Nullable LineParser<PointLabels> earlierLines;

  /**
   * @param parsers makes new parsers of the request's text
   */
  TakenMilliseconds(Supplier<LineParser<PointLabels>> parsers, RequestBudget budget) {
    this.parsers = parsers;
    this.meter = new BudgetScope(budget);
    this.firstLines = new IntsByHash(budget);
    this.extraNanos = new IntsByHash(budget);
  }

  /**
   * Takes the millisecond for each field of a point; call it for all points, in their order.
   * Returns the indexes of the fields for which another time has taken it, or null for none.
   */
  @Nullable BitSet take(Point<PointLabels> point) {
    Time time = point.time();
    if (time == null) {
      return null;
    }
    if (earlierLines == null) {
      if (firstNanos == NO_TIME || firstNanos == time.extraNanos()) {
        firstNanos = time.extraNanos();
        return null;
      }
      earlierLines = parsers.get();
      takeAllBefore(point.offset());
    }
    PointLabels labels = point.key();
    long labelsAndTime =
        mix(mix(seed, time.timestampMs()), labels.bytes(), labels.start(), labels.labelsEnd());
    long line = mixFirstWord(labelsAndTime, labels);
    int offset = firstLines.getOrPut(line, point.offset());
    if (offset == point.offset()) {
      return null;
    }
    if (offset != EXPANDED) {
      BitSet _ = takeFields(labelsAndTime, requireNonNull(earlierLines).pointAt(offset));
      firstLines.replace(line, EXPANDED);
    }
    return takeFields(labelsAndTime, point);
  }

  private void takeAllBefore(int offset) {
    LineParser<PointLabels> lines = parsers.get();
    Refusals reportedAlready = new Refusals();
    Point<PointLabels> point = lines.next(reportedAlready);
    while (point != null && point.offset() < offset) {
      BitSet _ = take(point);
      point = lines.next(reportedAlready);
    }
  }

  private BitSet takeFields(long labelsAndTime, Point<PointLabels> point) {
    int nanos = requireNonNull(point.time()).extraNanos();
    BitSet colliding = new BitSet();
    for (int i = 0; i < point.fields().size(); i++) {
      byte[] metric = point.key().metric(point.fields().get(i).name());
      long sample = mix(labelsAndTime, metric, 0, metric.length);
      colliding.set(i, extraNanos.getOrPut(sample, nanos) != nanos);
    }
    return colliding;
  }

  /** Only that much, because field c of a_b and field b_c of a are the same metric. */
  private long mixFirstWord(long begun, PointLabels labels) {
    int start = labels.labelsEnd();
    int end =
        ByteSearch.indexOf(
            labels.bytes(), start, labels.measurementEnd(), (char) PointLabels.NAME_SEPARATOR);
    return mix(begun, labels.bytes(), start, end);
  }

  private long mix(long begun, byte[] bytes, int start, int end) {
    meter.workOnBytes(end - start);
    long hash = mix(begun, end - start);
    int at = start;
    for (; at <= end - Long.BYTES; at += Long.BYTES) {
      hash = mix(hash, (long) WORD.get(bytes, at));
    }
    long rest = 0;
    for (; at < end; at++) {
      rest = rest << Byte.SIZE | (bytes[at] & 0xff);
    }
    return mix(hash, rest);
  }

  private static long mix(long hash, long value) {
    long mixed = hash ^ value;
    return (mixed * MULTIPLIER) ^ Math.unsignedMultiplyHigh(mixed, MULTIPLIER);
  }
}
