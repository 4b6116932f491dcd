package io.rafttsdb.testing;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Command lines for another JVM with this one's class path, so a mutant reaches it too. */
public final class JavaCommand {

  private JavaCommand() {}

  /** Runs raft-tsdb, with the product's logging instead of the tests'. */
  public static List<String> raftTsdb(List<String> options, String... arguments) {
    List<String> all = new ArrayList<>(options);
    all.add("-Dlogback.configurationFile=logback.xml");
    return of(all, "io.rafttsdb.cli.RaftTsdb", arguments);
  }

  /** A {@code -cp} among the options replaces the class path. */
  public static List<String> of(List<String> options, String mainClass, String... arguments) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.add("--sun-misc-unsafe-memory-access=allow");
    command.add("--enable-native-access=ALL-UNNAMED");
    if (!options.contains("-cp")) {
      command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    }
    command.addAll(options);
    command.add(mainClass);
    command.addAll(List.of(arguments));
    return command;
  }
}
