package io.rafttsdb.node.ingest.influx;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.node.ingest.BudgetMeter;
import io.rafttsdb.node.ingest.influx.LineParser.Point;
import io.rafttsdb.node.ingest.influx.LineParser.Point.Tag;
import io.rafttsdb.node.ingest.influx.LineParser.Time;
import io.rafttsdb.storage.model.RequestBudget;
import java.util.BitSet;

/**
 * The exact time of a request's first sample in each series and millisecond. The storage keeps only
 * milliseconds, so it would take a second event with the same value for a harmless repeat.
 *
 * <p>An entry for each sample would take several times the memory of the request. So a line is only
 * noted by its offset, and is read again if a later one may have a series and the millisecond in
 * common with it. The tables hold 64-bit hashes instead of labels. For one thread.
 */
final class TakenMilliseconds {

  /** Replaces the offset of a line once its samples have entries. */
  private static final int EXPANDED = -1;

  /** 2^64 divided by the golden ratio, which spreads similar inputs well. */
  private static final long MULTIPLIER = 0x9e3779b97f4a7c15L;

  /** Differs by request, so that no input can be prepared to crowd one part of the table. */
  private final long seed = mix(0, System.nanoTime());

  private final LineParser earlierLines;
  private final BudgetMeter meter;
  private final IntsByHash firstLines;
  private final IntsByHash extraNanos;

  /**
   * @param earlierLines a parser of the request's text that nothing else uses
   */
  TakenMilliseconds(LineParser earlierLines, RequestBudget budget) {
    this.earlierLines = earlierLines;
    this.meter = new BudgetMeter(budget);
    this.firstLines = new IntsByHash(budget);
    this.extraNanos = new IntsByHash(budget);
  }

  /**
   * Takes the millisecond for each field of a point, whose tags must be sorted. Returns the indexes
   * of the fields for which another time has taken it.
   */
  BitSet take(Point point, Time time) {
    long labelsAndTime = mix(seed, time.timestampMs());
    for (Tag label : point.tags()) {
      labelsAndTime = mix(mix(labelsAndTime, label.name().length), label.name());
      labelsAndTime = mix(mix(labelsAndTime, label.value().length), label.value());
    }
    labelsAndTime = mix(labelsAndTime, 0);
    long line = mixFirstWord(labelsAndTime, point.measurement());
    int offset = firstLines.getOrPut(line, point.offset());
    if (offset == point.offset()) {
      return new BitSet(0);
    }
    if (offset != EXPANDED) {
      BitSet _ = takeFields(labelsAndTime, earlierLines.pointAt(offset));
      firstLines.replace(line, EXPANDED);
    }
    return takeFields(labelsAndTime, point);
  }

  private BitSet takeFields(long labelsAndTime, Point point) {
    int nanos = requireNonNull(point.time()).extraNanos();
    long prefix = mix(mix(labelsAndTime, point.measurement()), PointWriter.NAME_SEPARATOR);
    BitSet colliding = new BitSet();
    for (int i = 0; i < point.fields().size(); i++) {
      long sample = mix(prefix, point.fields().get(i).name());
      colliding.set(i, extraNanos.getOrPut(sample, nanos) != nanos);
    }
    return colliding;
  }

  /** Only that much, because field c of a_b and field b_c of a are the same metric. */
  private static long mixFirstWord(long begun, byte[] measurement) {
    long hash = begun;
    for (int i = 0; i < measurement.length && measurement[i] != PointWriter.NAME_SEPARATOR; i++) {
      hash = mix(hash, measurement[i]);
    }
    return hash;
  }

  private long mix(long begun, byte[] bytes) {
    meter.work(bytes.length);
    long hash = begun;
    for (byte next : bytes) {
      hash = mix(hash, next);
    }
    return hash;
  }

  private static long mix(long hash, long value) {
    long product = (hash ^ value) * MULTIPLIER;
    return product ^ (product >>> 32);
  }
}
