package io.rafttsdb.fuzz;

/**
 * The class that Jazzer runs. It finds the methods by their names, so no API of Jazzer is needed.
 */
public final class JazzerEntry {

  static final String TARGET_PROPERTY = "rafttsdb.fuzz.target";

  private static final FuzzTarget TARGET = Targets.create(System.getProperty(TARGET_PROPERTY, ""));

  private JazzerEntry() {}

  /** Classes are instrumented as they load, which must not count against an input's time limit. */
  public static void fuzzerInitialize() throws Exception {
    for (byte[] seed : TARGET.seeds()) {
      boolean _ = TARGET.run(seed);
    }
  }

  public static void fuzzerTestOneInput(byte[] input) throws Exception {
    boolean _ = TARGET.run(input);
  }
}
