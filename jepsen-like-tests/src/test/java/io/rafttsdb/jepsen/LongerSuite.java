package io.rafttsdb.jepsen;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

/** Tests that take long: {@code .ci/run} runs some of them, and {@code .ci/nightly} all. */
final class LongerSuite {

  private static final String PROPERTY = "rafttsdb.longer";

  private LongerSuite() {}

  static boolean isWanted() {
    return Boolean.getBoolean(PROPERTY);
  }

  /** Skips the test, and says so, where it was not asked for. */
  static void assumeWanted() {
    String reason = "skipped: belongs to the longer suite, -D" + PROPERTY + "=true";
    if (!isWanted()) {
      System.out.println(reason);
    }
    assumeTrue(isWanted(), reason);
  }
}
