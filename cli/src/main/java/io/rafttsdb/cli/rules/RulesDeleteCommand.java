package io.rafttsdb.cli.rules;

import static java.net.HttpURLConnection.HTTP_ACCEPTED;

import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.ClusterRules;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.command.Refused;
import io.rafttsdb.node.rules.file.RuleChange;
import io.rafttsdb.node.rules.file.RuleGroup;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "delete",
    description = "Deletes a namespace, or some of its groups.",
    footer = {
      "  raft-tsdb rules delete node          all groups of node.yml",
      "  raft-tsdb rules delete node disks    one of them"
    })
final class RulesDeleteCommand implements Callable<Integer>, ClusterOptions.ActsAsTenant {

  @Parameters(
      index = "0",
      paramLabel = "NAMESPACE",
      description = "The namespace, as `raft-tsdb rules list` shows it.")
  private String namespace;

  @Parameters(
      index = "1..*",
      arity = "0..*",
      paramLabel = "GROUP",
      description = "Groups to delete (default: all).")
  private List<String> groups = List.of();

  @Option(names = "--json", description = "Print the changes as JSON.")
  private boolean json;

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  @Override
  public Integer call() throws IOException, InterruptedException {
    SortedMap<String, List<RuleGroup>> present = ClusterRules.present(cluster.client());
    List<RuleGroup> known = present.get(namespace);
    if (known == null) {
      throw unknown("namespace " + namespace, present.keySet());
    }
    Set<String> names = new LinkedHashSet<>(known.stream().map(RuleGroup::name).toList());
    for (String group : groups) {
      if (!names.contains(group)) {
        throw unknown("group " + group + " of " + namespace, names);
      }
    }
    List<RuleGroup> left =
        known.stream()
            .filter(group -> !groups.isEmpty() && !groups.contains(group.name()))
            .toList();
    for (String group : groups) {
      cluster
          .client()
          .request("DELETE", ClusterRules.path(namespace) + "/" + ClusterClient.escaped(group))
          .send()
          .require(HTTP_ACCEPTED);
    }
    if (groups.isEmpty()) {
      cluster
          .client()
          .request("DELETE", ClusterRules.path(namespace))
          .send()
          .require(HTTP_ACCEPTED);
    }
    RulesCommand.print(
        console,
        RuleChange.between(
            new TreeMap<>(Map.of(namespace, known)), new TreeMap<>(Map.of(namespace, left))),
        json);
    return ExitCode.OK;
  }

  private static Refused unknown(String what, Set<String> known) {
    return new Refused(
        "has no "
            + what
            + (known.isEmpty()
                ? ": it has no rules"
                : ", expected one of " + String.join(", ", known)));
  }
}
