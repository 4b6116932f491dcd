package io.rafttsdb.bench;

import java.util.SplittableRandom;

/** Generates the values of a range of series, step by step: counters grow, gauges random-walk. */
final class DevopsValues {

  private final int firstSeries;
  private final double[] values;
  private final SplittableRandom random;

  DevopsValues(int firstSeries, int seriesCount) {
    this.firstSeries = firstSeries;
    this.values = new double[seriesCount];
    this.random = new SplittableRandom(firstSeries);
    for (int i = 0; i < seriesCount; i++) {
      values[i] = DevopsSeries.isCounter(firstSeries + i) ? random.nextInt(1_000_000) : 50;
    }
  }

  int count() {
    return values.length;
  }

  /** Advances all series by one step. */
  void step() {
    for (int i = 0; i < values.length; i++) {
      if (DevopsSeries.isCounter(firstSeries + i)) {
        values[i] += random.nextInt(1000);
      } else if (random.nextInt(10) != 0) { // one gauge in ten keeps its value
        double walked = values[i] + random.nextInt(-200, 201) / 100.0;
        values[i] = Math.clamp(walked, 0, 100);
      }
    }
  }

  /** The current value of the series at an offset from the first. */
  double get(int offset) {
    return values[offset];
  }
}
