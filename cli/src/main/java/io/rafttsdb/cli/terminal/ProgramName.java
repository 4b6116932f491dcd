package io.rafttsdb.cli.terminal;

/** The name of the program in hints and examples. */
public final class ProgramName {

  private static final String NAME = "raft-tsdb";

  private ProgramName() {}

  /** The name by which the user called the program, for hints; the launcher passes it in. */
  public static String calledAs() {
    return System.getProperty("rafttsdb.command", NAME);
  }

  /** Replaces the program's name in an example line with {@link #calledAs}. */
  public static String example(String line) {
    String start = "  " + NAME + " ";
    return line.startsWith(start) ? "  " + calledAs() + " " + line.substring(start.length()) : line;
  }
}
