package io.rafttsdb.cli.cluster;

import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.node.settings.RelabelingEndpoint;
import io.rafttsdb.node.settings.RelabelingReport;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
    name = "add",
    header = "Adds one relabeling rule after all others.",
    description =
        "Adds one relabeling rule after all others, so it sees the labels that they leave. If an equal rule is there already, nothing changes.",
    footer = "  raft-tsdb relabel add '{source_labels: [job], regex: test, action: drop}'",
    preprocessor = RelabelCommand.DashedRule.class)
final class RelabelAddCommand implements Callable<Integer> {

  @Parameters(paramLabel = "RULE", description = "One relabel_config of Prometheus, in YAML.")
  private String rule;

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  @Override
  public Integer call() throws IOException, InterruptedException {
    RelabelingReport.Edit edit =
        RelabelCommand.send(
                cluster.client().request("POST", RelabelingEndpoint.PATH).with("rule", rule))
            .read(RelabelingReport.Edit.class);
    String which = "rule " + edit.number() + " of " + edit.count() + ": " + edit.rule();
    console.say((edit.changed() ? "Added " : "Nothing changed, since this is already ") + which);
    if (edit.number() < edit.count()) {
      console.say(
          "It does not see what the later rules change. To make it the last, remove it and add it again.");
    }
    return ExitCode.OK;
  }
}
