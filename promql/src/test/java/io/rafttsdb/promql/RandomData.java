package io.rafttsdb.promql;

import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.Samples;
import io.rafttsdb.storage.model.Temporality;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A few random series from time 0 on: counters with resets, gauges with gaps, stale markers and odd
 * numbers, native histograms of all kinds ({@link RandomHistograms}), pods that come and go, and a
 * renamed metric. The same seed gives the same samples.
 */
public final class RandomData {

  public static final long LENGTH_MS = 40 * 60_000;

  static final long INTERVAL_MS = 30_000;

  private RandomData() {}

  /** Takes samples; those of a series in the order of their times, each time once. */
  public interface Sink {
    void add(Labels labels, long timeMs, long valueBits);

    void add(Labels labels, long timeMs, NativeHistogram histogram);
  }

  static MemorySource source(long seed) {
    MemorySource source = new MemorySource();
    fillWithDeltas(seed, source);
    return source;
  }

  /** With an odd seed, some series have deltas, which Prometheus could not be asked about. */
  static void fillWithDeltas(long seed, Sink sink) {
    fill(seed, seed % 2 == 0 ? sink : new SomeDeltas(sink));
  }

  /** Some series have deltas all the time, and some switch to them. */
  private record SomeDeltas(Sink sink) implements Sink {
    @Override
    public void add(Labels labels, long timeMs, long valueBits) {
      sink.add(at(timeMs, labels), timeMs, valueBits);
    }

    @Override
    public void add(Labels labels, long timeMs, NativeHistogram histogram) {
      sink.add(at(timeMs, labels), timeMs, histogram);
    }

    private static Labels at(long timeMs, Labels labels) {
      String a = labels.get("a");
      boolean isDelta =
          !labels.get("b").equals("x")
              && (a.equals("3") || (a.equals("2") && timeMs > LENGTH_MS / 4));
      return isDelta ? labels.with(Temporality.LABEL, Temporality.DELTA) : labels;
    }
  }

  public static void fill(long seed, Sink source) {
    SplittableRandom random = new SplittableRandom(seed);
    for (String a : new String[] {"1", "2", "3"}) {
      for (String b : new String[] {"x", "y"}) {
        if (random.nextInt(6) > 0) {
          counter(source, Labels.of("__name__", "c_total", "a", a, "b", b), random);
        }
        if (random.nextInt(6) > 0) {
          gauge(source, Labels.of("__name__", "g", "a", a, "b", b), random);
        }
        if (random.nextInt(3) > 0) {
          gauge(source, Labels.of("__name__", "h", "a", a, "b", b, "c", "z"), random);
        }
      }
      gauge(source, Labels.of("__name__", "one", "a", a), random);
      for (String le : new String[] {"0.1", "1", "5", "+Inf"}) {
        counter(source, Labels.of("__name__", "d_bucket", "a", a, "le", le), random);
      }
    }
    new RandomHistograms(source, random).fill();
    for (String a : new String[] {"1", "2", "3"}) {
      pods(source, a, random);
    }
    renamed(source, random);
  }

  /** Changes its name halfway, after a pause that only the shorter ranges do not span. */
  private static void renamed(Sink source, SplittableRandom random) {
    long changeMs = LENGTH_MS / 2;
    for (long timeMs = 0; timeMs < LENGTH_MS; timeMs += INTERVAL_MS) {
      Labels labels = Labels.of("__name__", timeMs <= changeMs ? "n1" : "n2", "a", "1", "c", "r");
      if (timeMs == changeMs) {
        source.add(labels, timeMs, Samples.STALE);
        timeMs += 3 * INTERVAL_MS;
      } else {
        source.add(labels, timeMs, Double.doubleToRawLongBits(random.nextInt(100)));
      }
    }
  }

  /** Short lives, one after the other. Some end without a stale marker, and names come back. */
  private static void pods(Sink source, String a, SplittableRandom random) {
    long startMs = random.nextLong(4 * INTERVAL_MS);
    for (int life = 0; startMs < LENGTH_MS; life++) {
      int pod = life % 6;
      Labels labels = Labels.of("a", a, "b", pod % 2 == 0 ? "x" : "y", "c", "pod" + pod);
      long endMs = Math.min(LENGTH_MS, startMs + random.nextInt(1, 8) * INTERVAL_MS);
      boolean endsStale = endMs < LENGTH_MS && random.nextInt(12) > 0;
      for (Labels series :
          List.of(
              labels.with("__name__", "pod_total"),
              labels.with("__name__", "pod_bucket").with("le", "1"),
              labels.with("__name__", "pod_bucket").with("le", "+Inf"))) {
        double value = 0;
        for (long timeMs = startMs; timeMs < endMs; timeMs += INTERVAL_MS) {
          value += random.nextInt(20);
          source.add(series, timeMs, Double.doubleToRawLongBits(value));
        }
        if (endsStale) {
          source.add(series, endMs, Samples.STALE);
        }
      }
      startMs = endMs + random.nextLong(8 * INTERVAL_MS);
    }
  }

  private static void counter(Sink source, Labels labels, SplittableRandom random) {
    double value = random.nextInt(100);
    long jitterMs = random.nextLong(INTERVAL_MS);
    for (long timeMs = jitterMs; timeMs < LENGTH_MS; timeMs += INTERVAL_MS) {
      int chance = random.nextInt(40);
      if (chance == 0) {
        value = random.nextInt(5);
      } else if (chance == 1) {
        source.add(labels, timeMs, Samples.STALE);
        timeMs += random.nextInt(20) * INTERVAL_MS;
        continue;
      } else if (chance < 25) {
        value += random.nextInt(50);
      }
      source.add(labels, timeMs + random.nextInt(2000), Double.doubleToRawLongBits(value));
    }
  }

  private static void gauge(Sink source, Labels labels, SplittableRandom random) {
    long jitterMs = random.nextLong(INTERVAL_MS);
    for (long timeMs = jitterMs; timeMs < LENGTH_MS; timeMs += INTERVAL_MS) {
      int chance = random.nextInt(60);
      if (chance == 0) {
        source.add(labels, timeMs, Samples.STALE);
        timeMs += random.nextInt(30) * INTERVAL_MS;
      } else if (chance == 1) {
        timeMs += random.nextInt(30) * INTERVAL_MS;
      } else {
        source.add(labels, timeMs, Double.doubleToRawLongBits(value(random, chance)));
      }
    }
  }

  private static double value(SplittableRandom random, int chance) {
    return switch (chance) {
      case 2 -> Double.NaN;
      case 3 -> Double.POSITIVE_INFINITY;
      case 4 -> Double.NEGATIVE_INFINITY;
      case 5 -> -0.0;
      case 6 -> 1e300 * random.nextDouble();
      default -> random.nextInt(-8, 9);
    };
  }
}
