package io.rafttsdb.bench;

import java.util.Arrays;
import java.util.Locale;

/**
 * The measurements of one query on one system.
 *
 * @param p50Ms median of the time until the whole answer was read
 * @param p90Ms the 90th percentile of that time
 * @param cpuMs CPU time of all the system's processes, per response
 * @param bytes size of a response
 */
record QueryFigures(
    String system, String query, double p50Ms, double p90Ms, double cpuMs, int bytes) {

  static QueryFigures of(
      Contender contender, BenchQuery query, long[] nanos, double cpuSeconds, int bytes) {
    long[] sorted = nanos.clone();
    Arrays.sort(sorted);
    return new QueryFigures(
        contender.name(),
        query.name(),
        at(sorted, 0.5),
        at(sorted, 0.9),
        cpuSeconds * 1000 / nanos.length,
        bytes);
  }

  String line() {
    return String.format(Locale.ROOT, "%s %s %.2f ms, %.1f ms CPU", query, system, p50Ms, cpuMs);
  }

  private static double at(long[] sorted, double share) {
    return sorted[(int) Math.min(sorted.length - 1, share * sorted.length)] / 1e6;
  }
}
