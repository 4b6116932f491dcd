package io.rafttsdb.promql;

import io.rafttsdb.promql.RandomData.Sink;
import io.rafttsdb.promql.value.Histogram;
import io.rafttsdb.promql.value.SparseCounts;
import io.rafttsdb.storage.model.BucketLayout;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.NativeHistogram.CounterResetHint;
import io.rafttsdb.storage.model.Samples;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Series of native histograms: counters of whole numbers ({@code nh}), gauges of fractions with
 * negative buckets ({@code ng}), counters with custom buckets, of which one has other bounds
 * ({@code nc}), and series that are now a float, now a histogram ({@code mx}).
 */
final class RandomHistograms {

  private static final double[] BOUNDS = {0.5, 1, 2.5};
  private static final double[] OTHER_BOUNDS = {1, 2.5, 5};
  private static final double ZERO_THRESHOLD = 0.001;

  private final Sink source;
  private final SplittableRandom random;

  RandomHistograms(Sink source, SplittableRandom random) {
    this.source = source;
    this.random = random;
  }

  void fill() {
    for (String a : new String[] {"1", "2", "3"}) {
      counter(Labels.of("__name__", "nh", "a", a), random.nextInt(3), new double[0], 0);
      double[] bounds = a.equals("3") ? OTHER_BOUNDS : BOUNDS;
      counter(Labels.of("__name__", "nc", "a", a), BucketLayout.SCHEMA_CUSTOM, bounds, 0);
      counter(Labels.of("__name__", "mx", "a", a), 1, new double[0], 4);
      gauge(Labels.of("__name__", "ng", "a", a, "b", "x"), random.nextInt(3));
    }
  }

  /**
   * @param floats one sample in so many is a float; 0: none
   */
  private void counter(Labels labels, int firstSchema, double[] bounds, int floats) {
    int schema = firstSchema;
    double[] counts = new double[bounds.length == 0 ? 6 : bounds.length + 1];
    double zeros = 0;
    double sum = 0;
    long jitterMs = random.nextLong(RandomData.INTERVAL_MS);
    for (long at = jitterMs; at < RandomData.LENGTH_MS; at += RandomData.INTERVAL_MS) {
      int chance = random.nextInt(40);
      if (chance == 0) {
        counts = new double[counts.length];
        zeros = 0;
        sum = 0;
      } else if (chance == 1) {
        source.add(labels, at, Samples.STALE);
        at += random.nextInt(12) * RandomData.INTERVAL_MS;
        continue;
      } else if (chance == 2 && schema > 0) {
        schema--;
      } else {
        for (int i = random.nextInt(5); i > 0; i--) {
          int bucket = random.nextInt(counts.length);
          counts[bucket] += random.nextInt(1, 20);
          sum += random.nextInt(8) / 4.0;
        }
        // Not alone: whether only positive observations are known of then depends on empty buckets.
        boolean alone = Arrays.stream(counts).sum() == 0;
        zeros += bounds.length == 0 && !alone ? random.nextInt(3) : 0;
      }
      if (floats > 0 && random.nextInt(floats) == 0) {
        source.add(labels, at, Double.doubleToRawLongBits(sum));
      } else {
        add(labels, at, histogram(schema, CounterResetHint.UNKNOWN, zeros, sum, counts, bounds));
      }
    }
  }

  private void gauge(Labels labels, int schema) {
    long jitterMs = random.nextLong(RandomData.INTERVAL_MS);
    for (long at = jitterMs; at < RandomData.LENGTH_MS; at += RandomData.INTERVAL_MS) {
      if (random.nextInt(20) == 0) {
        source.add(labels, at, Samples.STALE);
        continue;
      }
      double[] counts = random.doubles(4, 0.5, 9).map(c -> Math.rint(c * 8) / 8).toArray();
      Histogram positive =
          histogram(schema, CounterResetHint.GAUGE, 0.25, random.nextInt(-9, 9), counts, BOUNDS);
      double[] negatives = {random.nextInt(4), 0.125 + random.nextInt(4)};
      add(
          labels,
          at,
          new Histogram(
              schema,
              CounterResetHint.GAUGE,
              ZERO_THRESHOLD,
              positive.zeroCount(),
              positive.count() + negatives[0] + negatives[1],
              positive.sum(),
              positive.positive(),
              sparse(negatives, -1),
              new double[0]));
    }
  }

  private static Histogram histogram(
      int schema,
      CounterResetHint hint,
      double zeros,
      double sum,
      double[] counts,
      double[] bounds) {
    boolean custom = schema == BucketLayout.SCHEMA_CUSTOM;
    double count = zeros;
    for (double ofBucket : counts) {
      count += ofBucket;
    }
    return new Histogram(
        schema,
        hint,
        custom ? 0 : ZERO_THRESHOLD,
        zeros,
        count,
        sum,
        sparse(counts.clone(), custom ? 0 : -1),
        SparseCounts.NONE,
        custom ? bounds : new double[0]);
  }

  private static SparseCounts sparse(double[] counts, int first) {
    return SparseCounts.of(IntStream.range(first, first + counts.length).toArray(), counts);
  }

  private void add(Labels labels, long timeMs, Histogram histogram) {
    source.add(labels, timeMs, HistogramText.stored(histogram));
  }
}
