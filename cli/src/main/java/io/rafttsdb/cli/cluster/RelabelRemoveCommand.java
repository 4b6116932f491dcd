package io.rafttsdb.cli.cluster;

import io.rafttsdb.cli.command.Answer;
import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.command.Refused;
import io.rafttsdb.node.settings.RelabelingEndpoint;
import io.rafttsdb.node.settings.RelabelingReport;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
    name = "remove",
    description = "Removes one relabeling rule.",
    footer = {
      "  raft-tsdb relabel remove '{source_labels: [job], regex: test, action: drop}'",
      "  raft-tsdb relabel remove 2"
    },
    preprocessor = RelabelCommand.DashedRule.class)
final class RelabelRemoveCommand implements Callable<Integer> {

  @Parameters(
      paramLabel = "RULE|NUMBER",
      description = "The rule in YAML, or its number in `raft-tsdb relabel list`.")
  private String rule;

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  @Override
  public Integer call() throws IOException, InterruptedException {
    ClusterClient.Request request = cluster.client().request("DELETE", RelabelingEndpoint.PATH);
    Answer answer;
    if (rule.matches("[0-9]{1,9}")) {
      answer = removeByNumber(request, Integer.parseInt(rule));
    } else {
      answer = RelabelCommand.send(request.with("rule", rule));
    }
    RelabelingReport.Edit edit = answer.read(RelabelingReport.Edit.class);
    console.say("Removed rule " + edit.number() + " of " + (edit.count() + 1) + ": " + edit.rule());
    return ExitCode.OK;
  }

  private Answer removeByNumber(ClusterClient.Request request, int number)
      throws IOException, InterruptedException {
    List<String> rules = RelabelCommand.rules(cluster.client());
    if (number < 1 || number > rules.size()) {
      throw new Refused(
          "has no rule "
              + number
              + "; `raft-tsdb relabel list` shows the rules with their numbers");
    }
    try {
      return RelabelCommand.send(
          request.with("rule", rules.get(number - 1)).with("number", number));
    } catch (IOException e) {
      // The node advises a retry, but the rule may be gone and the next one have its number.
      console
          .err()
          .println("Before you repeat this number, check it with `raft-tsdb relabel list`.");
      throw e;
    }
  }
}
