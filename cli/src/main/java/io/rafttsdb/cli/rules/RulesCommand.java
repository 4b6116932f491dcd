package io.rafttsdb.cli.rules;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.terminal.TextTable;
import io.rafttsdb.node.rules.file.RuleChange;
import io.rafttsdb.node.rules.file.RuleChange.Kind;
import io.rafttsdb.node.text.JsonRecords;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * {@code raft-tsdb rules}: checks rule files and manages a cluster's recording and alerting rules.
 */
@Command(
    name = "rules",
    header = "Manages recording and alerting rules.",
    description = "Manages the recording and alerting rules that the cluster evaluates.",
    footer = {
      "  raft-tsdb rules check node.yml       validate a file, without a node",
      "  raft-tsdb rules load node.yml        load a file as namespace node",
      "  raft-tsdb rules list                 the cluster's groups and their health",
      "  raft-tsdb rules diff rules/          what sync would change",
      "  raft-tsdb rules sync rules/          replace all rules with these files",
      "  raft-tsdb rules export rules/        write the cluster's rules to files",
      "  raft-tsdb rules delete node          delete a namespace or its groups",
      "  raft-tsdb rules backfill node cpu --start 30d     history for new rules"
    },
    subcommands = {
      RulesCheckCommand.class,
      RulesListCommand.class,
      RulesLoadCommand.class,
      RulesDiffCommand.class,
      RulesSyncCommand.class,
      RulesExportCommand.class,
      RulesDeleteCommand.class,
      RulesBackfillCommand.class
    })
public final class RulesCommand implements Runnable {

  @Spec private CommandSpec spec;

  @Override
  public void run() {
    throw new ParameterException(
        spec.commandLine(), "expected one of " + String.join(", ", spec.subcommands().keySet()));
  }

  private record Change(String change, String namespace, String group, List<String> rules) {}

  static void print(CommandConsole console, List<RuleChange> changes, boolean json) {
    PrintWriter out = console.out();
    if (json) {
      List<Change> list =
          changes.stream()
              .map(each ->
                  new Change(word(each.kind()), each.namespace(), each.group(), each.rules()))
              .toList();
      out.print(new String(JsonRecords.toBytes(Map.of("changes", list)), UTF_8));
      return;
    }
    if (changes.isEmpty()) {
      out.println("no difference: the cluster has these rules");
      return;
    }
    TextTable table = new TextTable(List.of("CHANGE", "NAMESPACE", "GROUP", "RULES"));
    for (RuleChange change : changes) {
      table.add(
          List.of(
              word(change.kind()),
              change.namespace(),
              change.group(),
              change.kind() == Kind.CHANGE && change.rules().isEmpty()
                  ? "(order or settings)"
                  : String.join(", ", change.rules())));
    }
    table.print(out);
  }

  private static String word(Kind kind) {
    return kind.name().toLowerCase(Locale.ROOT);
  }
}
