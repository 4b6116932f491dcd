package io.rafttsdb.raft;

/** Tests that take long: {@code .ci/run} runs them. */
final class LongerSuite {

  /** For {@code @EnabledIf}, which decides before a test's cluster is started. */
  static final String IS_WANTED = "io.rafttsdb.raft.LongerSuite#isWanted";

  private LongerSuite() {}

  static boolean isWanted() {
    boolean isWanted = Boolean.getBoolean("rafttsdb.longer");
    if (!isWanted) {
      System.out.println("skipped: belongs to the longer suite, -Drafttsdb.longer=true");
    }
    return isWanted;
  }
}
