package io.rafttsdb.cli.rules;

import picocli.CommandLine.Command;

@Command(
    name = "load",
    header = "Loads rule files, and keeps all other namespaces.",
    description =
        "Loads rule files. Each file replaces all groups of its namespace at once; other"
            + " namespaces are kept.",
    footer = "  raft-tsdb rules load rules/node.yml")
final class RulesLoadCommand extends RuleFilesCommand {
  @Override
  boolean keepsOthers() {
    return true;
  }
}
