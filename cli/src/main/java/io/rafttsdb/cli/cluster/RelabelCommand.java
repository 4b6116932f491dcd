package io.rafttsdb.cli.cluster;

import static java.net.HttpURLConnection.HTTP_OK;

import io.rafttsdb.cli.command.Answer;
import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.node.settings.RelabelingEndpoint;
import io.rafttsdb.node.settings.RelabelingReport;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Stack;
import picocli.CommandLine.Command;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code raft-tsdb relabel}: edits the setting receive_relabel_configs, one rule at a time. */
@Command(
    name = "relabel",
    header = "Adds or removes a relabeling rule for arriving series.",
    description =
        "Lists, adds and removes the relabeling rules that apply to all writes, which are the setting receive_relabel_configs. See docs/settings.md.",
    footer = {
      "  raft-tsdb relabel list",
      "  raft-tsdb relabel add '{source_labels: [job], regex: test, action: drop}'",
      "  raft-tsdb relabel remove 2"
    },
    subcommands = {RelabelListCommand.class, RelabelAddCommand.class, RelabelRemoveCommand.class})
public final class RelabelCommand implements Runnable {

  @Spec private CommandSpec spec;

  @Override
  public void run() {
    throw new ParameterException(
        spec.commandLine(), "expected one of " + String.join(", ", spec.subcommands().keySet()));
  }

  /** Keeps a rule that begins with "- " from being taken for an option. */
  static final class DashedRule implements IParameterPreprocessor {
    @Override
    public boolean preprocess(
        Stack<String> arguments, CommandSpec command, ArgSpec none, Map<String, Object> info) {
      arguments.replaceAll(each -> each.startsWith("- ") ? "\n" + each : each);
      return false;
    }
  }

  static List<String> rules(ClusterClient cluster) throws IOException, InterruptedException {
    return send(cluster.request("GET", RelabelingEndpoint.PATH))
        .read(RelabelingReport.class)
        .rules();
  }

  /** Throws unless the status is 200. */
  static Answer send(ClusterClient.Request request) throws IOException, InterruptedException {
    Answer answer = request.ofNewRoute().send();
    answer.require(HTTP_OK);
    return answer;
  }
}
