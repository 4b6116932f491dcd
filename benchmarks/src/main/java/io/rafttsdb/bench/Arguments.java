package io.rafttsdb.bench;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The options on a benchmark's command line, by name. */
record Arguments(Map<String, String> given) {

  /** The top of the repository, as {@code benchmarks/run} names it. */
  static final Path HOME = Path.of(System.getProperty("raft-tsdb.home", "."));

  /** Throws an IllegalArgumentException on an unknown option, or one without a value. */
  static Arguments parse(String[] arguments, String... known) {
    List<String> names = List.of(known);
    Map<String, String> given = new HashMap<>();
    for (int i = 0; i < arguments.length; i += 2) {
      if (i + 1 == arguments.length) {
        throw new IllegalArgumentException(arguments[i] + " needs a value");
      }
      if (!names.contains(arguments[i])) {
        String expected =
            String.join(", ", names.subList(0, names.size() - 1)) + " or " + names.getLast();
        throw new IllegalArgumentException(
            "unknown option " + arguments[i] + ", expected " + expected);
      }
      given.put(arguments[i], arguments[i + 1]);
    }
    return new Arguments(given);
  }

  Optional<String> text(String name) {
    return Optional.ofNullable(given.get(name));
  }

  int number(String name, int absent) {
    return text(name).map(Integer::valueOf).orElse(absent);
  }

  /** The default is a file in the build directory of the benchmarks. */
  Path path(String name, String absent) {
    return text(name).map(Path::of).orElse(HOME.resolve("benchmarks/target").resolve(absent));
  }
}
