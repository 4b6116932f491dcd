package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.testing.ServerProcess;
import java.util.ArrayList;
import java.util.List;

/** Runs commands by the launcher, one after the other, as a user types them. */
final class Launcher {

  private final Workshop workshop;
  private final String logPrefix;
  private final List<String> program;
  private final List<String> commandsRun = new ArrayList<>();

  Launcher(Workshop workshop) {
    this(workshop, "", List.of(CommandLineTest.launcher()));
  }

  /**
   * Runs another program.
   *
   * @param logPrefix keeps its logs apart from those of the test's other launchers
   * @param program what comes before the arguments
   */
  Launcher(Workshop workshop, String logPrefix, List<String> program) {
    this.workshop = workshop;
    this.logPrefix = logPrefix;
    this.program = program;
  }

  List<String> commandsRun() {
    return List.copyOf(commandsRun);
  }

  /**
   * Runs a command to its end.
   *
   * @param exitCode that it has to have
   * @return what it printed
   */
  String run(int exitCode, String... arguments) {
    List<String> command = new ArrayList<>(program);
    command.addAll(List.of(arguments));
    commandsRun.add(arguments[0]);
    ServerProcess process =
        workshop.process(logPrefix + commandsRun.size() + "-" + arguments[0], command);
    process.start();
    assertThat(process.awaitExit()).as(process.describe()).isEqualTo(exitCode);
    return process.output();
  }
}
