package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.testing.ServerProcess;
import java.util.ArrayList;
import java.util.List;

/** Runs commands by the launcher, one after the other, as a user types them. */
final class Launcher {

  private final Workshop workshop;
  private final List<String> commandsRun = new ArrayList<>();

  Launcher(Workshop workshop) {
    this.workshop = workshop;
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
    List<String> command = new ArrayList<>(List.of(CommandLineTest.launcher()));
    command.addAll(List.of(arguments));
    commandsRun.add(arguments[0]);
    ServerProcess process = workshop.process(commandsRun.size() + "-" + arguments[0], command);
    process.start();
    assertThat(process.awaitExit()).as(process.describe()).isEqualTo(exitCode);
    return process.output();
  }
}
