package io.rafttsdb.cli.command;

import io.rafttsdb.cli.terminal.ProgramName;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/**
 * No command was given. This is usually a new user, so show how to begin instead of the full list.
 */
public final class NoCommand extends ParameterException {
  private static final long serialVersionUID = 1;

  private static final List<String> BEGINNING =
      List.of(
          "raft-tsdb is a replicated time series database for Prometheus metrics. Which command?",
          "",
          "Try it:",
          "  raft-tsdb demo                    three nodes on this machine, with live data",
          "",
          "Run it:",
          "  raft-tsdb server                  one node: HTTP on 127.0.0.1:9090, data in data/",
          "  raft-tsdb init NODE=HOST ...      the files for a cluster with TLS and users",
          "  raft-tsdb server --config FILE    one member of a cluster",
          "",
          "Use a running node (http://127.0.0.1:9090 unless you pass --url):",
          "  raft-tsdb status                  the status of each node",
          "  raft-tsdb query up --last 1h      a query, drawn in the terminal",
          "  raft-tsdb write 'room_celsius 21.5'",
          "  raft-tsdb import DIR              import a Prometheus data directory",
          "",
          "All commands:",
          "  raft-tsdb --help");

  public NoCommand(CommandLine program) {
    super(
        program,
        BEGINNING.stream()
            .map(ProgramName::example)
            .collect(Collectors.joining(System.lineSeparator())));
  }
}
