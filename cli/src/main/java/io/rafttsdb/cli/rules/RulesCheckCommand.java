package io.rafttsdb.cli.rules;

import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.Terminal;
import io.rafttsdb.node.config.ConfigError;
import io.rafttsdb.node.rules.file.RuleFile.RuleError.Fault;
import io.rafttsdb.node.rules.file.RuleFiles;
import io.rafttsdb.node.rules.file.RuleFiles.Found;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.rules.state.RuleNamespaces;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
    name = "check",
    header = "Checks rule files, without a cluster.",
    description = {
      "Checks rule files, and prints each one's number of rules or all its errors."
          + " Needs no running node."
    },
    footer = "  raft-tsdb rules check alerts.yaml recording.yaml",
    exitCodeList = {"0:all files are valid", "5:a file is invalid or unreadable"})
final class RulesCheckCommand implements Callable<Integer> {

  @Spec private CommandSpec spec;

  @Parameters(
      paramLabel = "FILE",
      arity = "1..*",
      description = "Rule files, or directories of them.")
  private List<String> places;

  @Override
  public Integer call() {
    PrintWriter out = spec.commandLine().getOut();
    boolean good = true;
    for (String place : places) {
      try {
        for (Path file : RuleFiles.files(place)) {
          good &= check(file, out);
        }
      } catch (ConfigError e) {
        out.println(Terminal.escaped(String.valueOf(e.getMessage())));
        good = false;
      } catch (IOException e) {
        out.println(Terminal.escaped(CommandErrors.text(e)));
        good = false;
      }
    }
    return good ? ExitCode.OK : ExitCode.NOT_DONE;
  }

  private static boolean check(Path file, PrintWriter out) {
    try {
      SortedMap<String, Found> found = RuleFiles.find(List.of(file), _ -> false);
      found.forEach((namespace, each) ->
          RuleNamespaces.checkNames("", namespace, each.document().groups(), List.of()));
      List<RuleGroup> groups = new ArrayList<>();
      for (Found each : found.values()) {
        for (Fault warning : each.document().warnings()) {
          out.println(Terminal.escaped(file + ":" + warning + " (only a warning)"));
        }
        groups.addAll(each.document().groups());
      }
      long rules = groups.stream().mapToLong(group -> group.rules().size()).sum();
      out.println(
          Terminal.escaped(
              file
                  + ": "
                  + Humanize.count(groups.size(), "group")
                  + ", "
                  + Humanize.count(rules, "rule")));
      return true;
    } catch (ConfigError e) {
      String.valueOf(e.getMessage()).lines().map(Terminal::escaped).forEach(out::println);
    } catch (IllegalArgumentException e) {
      out.println(Terminal.escaped(file + ": " + e.getMessage()));
    } catch (IOException e) {
      out.println(Terminal.escaped(CommandErrors.text(e)));
    }
    return false;
  }
}
