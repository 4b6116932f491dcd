package io.rafttsdb.cli.rules;

import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.ClusterRules;
import io.rafttsdb.cli.command.ExitCode;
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

  @Override
  public Integer call() throws IOException, InterruptedException {
    SortedMap<String, List<RuleGroup>> present = ClusterRules.present(cluster);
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
          .request("DELETE", ClusterRules.path(namespace) + "/" + ClusterOptions.escaped(group))
          .submit();
    }
    if (groups.isEmpty()) {
      cluster.request("DELETE", ClusterRules.path(namespace)).submit();
    }
    RulesCommand.print(
        cluster,
        RuleChange.between(
            new TreeMap<>(Map.of(namespace, known)), new TreeMap<>(Map.of(namespace, left))),
        json);
    return ExitCode.OK;
  }

  private static ClusterOptions.Refused unknown(String what, Set<String> known) {
    return new ClusterOptions.Refused(
        "has no "
            + what
            + (known.isEmpty()
                ? ": it has no rules"
                : ", expected one of " + String.join(", ", known)));
  }
}
