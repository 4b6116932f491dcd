package io.rafttsdb.cli.rules;

import picocli.CommandLine.Command;

@Command(
    name = "diff",
    description = "Shows what `sync` would change, and changes nothing.",
    footer = "  raft-tsdb rules diff rules/")
final class RulesDiffCommand extends RuleFilesCommand {
  @Override
  boolean changesCluster() {
    return false;
  }
}
