package io.rafttsdb.storage;

import java.util.SplittableRandom;
import java.util.stream.LongStream;

/** Seeds for random tests. A plain {@code mvn verify} runs a quarter of them; CI runs all. */
public final class Seeds {

  private Seeds() {}

  /** Seeds that are the same in every run, followed by new ones. */
  public static LongStream fixedAndFresh(int fixed, int fresh) {
    return LongStream.concat(
        LongStream.range(0, inScope(fixed)),
        new SplittableRandom().longs(inScope(fresh), 0, Long.MAX_VALUE));
  }

  static int inScope(int count) {
    return "quick".equals(System.getProperty("rafttsdb.test.scope"))
        ? Math.ceilDiv(count, 4)
        : count;
  }
}
