package io.rafttsdb.fuzz;

/** The class that Jazzer runs. It finds the method by its name, so no API of Jazzer is needed. */
public final class JazzerEntry {

  static final String TARGET_PROPERTY = "rafttsdb.fuzz.target";

  private static final FuzzTarget TARGET = Targets.create(System.getProperty(TARGET_PROPERTY, ""));

  private JazzerEntry() {}

  public static void fuzzerTestOneInput(byte[] input) throws Exception {
    boolean _ = TARGET.run(input);
  }
}
