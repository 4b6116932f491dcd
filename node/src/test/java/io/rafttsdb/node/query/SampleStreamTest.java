package io.rafttsdb.node.query;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.Consistency;
import io.rafttsdb.client.CounterReset;
import io.rafttsdb.client.Matcher;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.ReadOptions;
import io.rafttsdb.client.ReadQuery;
import io.rafttsdb.client.SampleStream;
import io.rafttsdb.storage.model.BucketLayout;
import io.rafttsdb.storage.model.BucketLayout.BucketSpans;
import io.rafttsdb.storage.model.FloatHistogram;
import io.rafttsdb.storage.model.IntegerHistogram;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.NativeHistogram.CounterResetHint;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Samples;
import io.rafttsdb.testing.SeededTest;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** The client's stream of stored samples: what it decodes is what was stored, bit for bit. */
class SampleStreamTest {

  private static final int SERIES = 12;
  private static final int SAMPLES = 700;
  private static final ReadOptions OPTIONS =
      new ReadOptions(Consistency.LINEARIZABLE, ReadOptions.DEADLINE_DEFAULT);

  private static ReadQuery query(long startMs, long endMs) {
    return new ReadQuery(startMs, endMs, List.of(Matcher.equal("__name__", "m")));
  }

  private static RaftTsdbClient client(ReadServer server) {
    return new RaftTsdbClient(
        ClientOptions.of(List.of(server.request("").build().uri().resolve("/"))));
  }

  @SeededTest(9)
  void storedSamplesAreReadBack(long seed) throws Exception {
    SplittableRandom random = new SplittableRandom(seed);
    Map<String, NavigableMap<Long, Object>> stored = new TreeMap<>();
    try (ReadServer server = new ReadServer();
        RaftTsdbClient client = client(server)) {
      SampleBatch.Builder batch = new SampleBatch.Builder();
      for (int i = 0; i < SERIES; i++) {
        String name = "s" + (char) ('a' + i);
        NavigableMap<Long, Object> samples = samples(random, i % 4);
        batch.series(Labels.of("__name__", "m", "n", name));
        samples.forEach((timeMs, value) -> {
          if (value instanceof NativeHistogram histogram) {
            batch.histogram(timeMs, histogram);
          } else {
            batch.sample(timeMs, (Long) value);
          }
        });
        stored.put(name, samples);
      }
      server.store(batch.build());
      long startMs = ReadServer.NOW_MS + random.nextLong(-1000, 5_000_000);
      long endMs = startMs + random.nextLong(10_000_000);
      try (SampleStream stream = client.stream(query(startMs, endMs), OPTIONS)) {
        assertThat(stream.indexes()).containsExactly(server.index());
        stored.forEach((name, samples) -> {
          Map<Long, Object> expected = samples.subMap(startMs, true, endMs, true);
          if (!expected.isEmpty()) {
            check(stream, name, expected);
          }
        });
        assertThat(stream.nextSeries()).isFalse();
        assertThat(stream.next()).isFalse();
      }
    }
  }

  private static void check(SampleStream stream, String name, Map<Long, Object> expected) {
    try {
      assertThat(stream.nextSeries()).isTrue();
      assertThat(stream.labels()).isEqualTo(Map.of("__name__", "m", "n", name));
      for (Map.Entry<Long, Object> sample : expected.entrySet()) {
        assertThat(stream.next()).isTrue();
        assertThat(stream.timestampMs()).isEqualTo(sample.getKey());
        if (sample.getValue() instanceof NativeHistogram histogram) {
          NativeHistogram found = converted(stream.histogram());
          assertThat(found.sameSample(histogram)).as("%s is %s", found, histogram).isTrue();
        } else {
          assertThat(stream.isHistogram()).isFalse();
          assertThat(stream.valueBits()).isEqualTo(sample.getValue());
        }
      }
      assertThat(stream.next()).isFalse();
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  /** Samples of one series: floats, histograms of either kind, or all of them by turns. */
  private static NavigableMap<Long, Object> samples(SplittableRandom random, int kind) {
    NavigableMap<Long, Object> samples = new TreeMap<>();
    long timeMs = ReadServer.NOW_MS;
    double value = 1;
    BucketLayout layout = layout(random);
    for (int i = 0; i < SAMPLES; i++) {
      timeMs += random.nextInt(4) > 0 ? 15_000 : 1 + random.nextLong(1L << random.nextInt(1, 24));
      value += random.nextInt(3) == 0 ? random.nextDouble() : random.nextInt(2);
      layout = random.nextInt(100) == 0 ? layout(random) : layout;
      int now = kind < 3 ? kind : i / 50 % 3;
      long bits = random.nextInt(50) == 0 ? Samples.STALE : Double.doubleToRawLongBits(value);
      samples.put(
          timeMs,
          switch (now) {
            case 0 -> random.nextInt(50) == 0 ? random.nextLong() : bits;
            case 1 -> integers(random, layout, bits);
            default -> floats(random, layout, bits);
          });
    }
    return samples;
  }

  private static BucketLayout layout(SplittableRandom random) {
    if (random.nextInt(3) == 0) {
      long[] bounds = bits(0.005, 1.0 / 3, 1, 2.5, 33_554.43, 1e9);
      return BucketLayout.custom(BucketSpans.of(0, 2, 1, 4), bounds);
    }
    double[] thresholds = {0, 0x1p-128, 1, 0.001, 0x1p-243, 0x1p-244, Double.MIN_VALUE};
    return BucketLayout.exponential(
        random.nextInt(BucketLayout.SCHEMA_MIN, BucketLayout.SCHEMA_MAX + 1),
        Double.doubleToRawLongBits(thresholds[random.nextInt(thresholds.length)]),
        BucketSpans.of(random.nextInt(-9, 9), 3, random.nextInt(1, 100_000), 2),
        random.nextBoolean() ? BucketSpans.NONE : BucketSpans.of(-2, 1));
  }

  private static NativeHistogram integers(
      SplittableRandom random, BucketLayout layout, long sumBits) {
    return new IntegerHistogram(
        layout,
        CounterResetHint.UNKNOWN,
        random.nextInt(4) == 0 ? random.nextLong() : random.nextInt(1000),
        layout.schema() == BucketLayout.SCHEMA_CUSTOM ? 0 : random.nextInt(3),
        sumBits,
        random.longs(layout.positive().bucketCount(), 0, 1L << random.nextInt(1, 60)).toArray(),
        random.longs(layout.negative().bucketCount(), -9, 9).toArray());
  }

  private static NativeHistogram floats(
      SplittableRandom random, BucketLayout layout, long sumBits) {
    return new FloatHistogram(
        layout,
        CounterResetHint.GAUGE,
        Double.doubleToRawLongBits(random.nextDouble()),
        Double.doubleToRawLongBits(-0.0),
        sumBits,
        bits(random.doubles(layout.positive().bucketCount()).toArray()),
        bits(random.doubles(layout.negative().bucketCount()).toArray()));
  }

  private static long[] bits(double... values) {
    return Arrays.stream(values).mapToLong(Double::doubleToRawLongBits).toArray();
  }

  /** As the storage has it. */
  private static NativeHistogram converted(io.rafttsdb.client.NativeHistogram histogram) {
    io.rafttsdb.client.BucketLayout from = histogram.layout();
    BucketLayout layout =
        new BucketLayout(
            from.schema(),
            Double.doubleToRawLongBits(from.zeroThreshold()),
            spans(from.positive()),
            spans(from.negative()),
            bits(from.customBounds().stream().mapToDouble(Double::doubleValue).toArray()));
    CounterResetHint hint =
        histogram.reset() == CounterReset.GAUGE ? CounterResetHint.GAUGE : CounterResetHint.UNKNOWN;
    return switch (histogram) {
      case io.rafttsdb.client.NativeHistogram.Integers integers ->
          new IntegerHistogram(
              layout,
              hint,
              integers.count(),
              integers.zeroCount(),
              integers.sumBits(),
              deltas(integers.positive()),
              deltas(integers.negative()));
      case io.rafttsdb.client.NativeHistogram.Floats floats ->
          new FloatHistogram(
              layout,
              hint,
              Double.doubleToRawLongBits(floats.count()),
              Double.doubleToRawLongBits(floats.zeroCount()),
              floats.sumBits(),
              bits(floats.positive()),
              bits(floats.negative()));
    };
  }

  private static BucketSpans spans(List<io.rafttsdb.client.BucketLayout.Span> spans) {
    return new BucketSpans(
        spans.stream().mapToInt(io.rafttsdb.client.BucketLayout.Span::offset).toArray(),
        spans.stream().mapToInt(io.rafttsdb.client.BucketLayout.Span::length).toArray());
  }

  private static long[] deltas(long[] counts) {
    long[] deltas = counts.clone();
    for (int i = 1; i < deltas.length; i++) {
      deltas[i] -= counts[i - 1];
    }
    return deltas;
  }

  @Test
  void aSeriesThatIsNotReadIsSkipped() throws Exception {
    try (ReadServer server = new ReadServer();
        RaftTsdbClient client = client(server)) {
      double[] values = new double[1000];
      server.store(Labels.of("__name__", "m", "n", "a"), values);
      server.store(Labels.of("__name__", "m", "n", "b"), values);
      try (SampleStream stream = client.stream(query(0, ReadServer.NOW_MS), OPTIONS)) {
        assertThat(stream.nextSeries()).isTrue();
        assertThat(stream.next()).isTrue();
        assertThat(stream.nextSeries()).isTrue();
        assertThat(stream.labels()).containsEntry("n", "b");
        assertThat(stream.nextSeries()).isFalse();
      }
    }
  }
}
