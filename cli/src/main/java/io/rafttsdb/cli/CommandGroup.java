package io.rafttsdb.cli;

import java.util.List;

/** A heading of {@code raft-tsdb --help}, and the names of the commands below it. */
record CommandGroup(String heading, List<String> commands) {

  static final List<CommandGroup> ALL =
      List.of(
          of("Start", "demo", "init", "server"),
          of("Write and read", "query", "write", "import", "export", "delete", "bench"),
          of(
              "Inspect",
              "overview",
              "status",
              "members",
              "placement",
              "senders",
              "queries",
              "tenants",
              "metrics",
              "ha",
              "verify",
              "report"),
          of("Configure", "settings", "relabel", "rules", "apply", "user", "certificates"),
          of(
              "Change nodes and shards",
              "add-node",
              "drain-node",
              "remove-node",
              "replace-node",
              "move-leader",
              "scale-out"),
          of("Back up and restore", "backup", "backups", "snapshot", "restore", "convert"),
          of("In an emergency", "repair", "recover", "recover-shard", "drop-block"),
          of("The program itself", "help", "version", "completion", "train"));

  private static CommandGroup of(String heading, String... commands) {
    return new CommandGroup(heading, List.of(commands));
  }
}
