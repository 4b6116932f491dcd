package io.rafttsdb.example;

import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * The command-line options.
 *
 * @param samples the total, divided equally among the series
 * @param rate maximum samples per second; 0 for no limit
 * @param pause time from all nodes being ready to the next kill
 * @param away how long all nodes are paused halfway through; zero for no pause
 * @param data directory for the nodes; must not exist yet
 * @param port of the first node
 * @param launcher the program {@code raft-tsdb}
 */
record Options(
    long samples,
    int series,
    long rate,
    Duration pause,
    Duration away,
    Path data,
    int port,
    Path launcher) {

  private static final Map<String, String> DEFAULTS =
      Map.of(
          "--samples", "2000000",
          "--series", "5000",
          "--rate", "40000",
          "--pause", "2",
          "--away", "70",
          "--data", "data",
          "--port", "17090",
          "--launcher", "raft-tsdb");

  Options {
    if (series < 1 || samples < series || samples / series > Integer.MAX_VALUE) {
      throw new IllegalArgumentException(
          "--samples "
              + samples
              + " --series "
              + series
              + ", expected at least one sample a series");
    }
  }

  /**
   * @param args alternating names and values
   * @throws IllegalArgumentException on an unknown option or invalid value
   */
  static Options parse(String... args) {
    Map<String, String> given = new HashMap<>(DEFAULTS);
    for (int i = 0; i < args.length; i += 2) {
      if (!DEFAULTS.containsKey(args[i]) || i + 1 == args.length) {
        throw new IllegalArgumentException(
            args[i] + ", expected an option and its value; known are " + DEFAULTS.keySet());
      }
      given.put(args[i], args[i + 1]);
    }
    return new Options(
        number(given, "--samples"),
        Math.toIntExact(number(given, "--series")),
        number(given, "--rate"),
        Duration.ofSeconds(number(given, "--pause")),
        Duration.ofSeconds(number(given, "--away")),
        Path.of(given.getOrDefault("--data", "")).toAbsolutePath(),
        Math.toIntExact(number(given, "--port")),
        Path.of(given.getOrDefault("--launcher", "")).toAbsolutePath());
  }

  private static long number(Map<String, String> given, String name) {
    String value = given.getOrDefault(name, "");
    if (!value.matches("\\d{1,15}")) {
      throw new IllegalArgumentException(name + " " + value + ", expected a whole number");
    }
    return Long.parseLong(value);
  }
}
