package io.rafttsdb.cli.cluster;

import io.rafttsdb.cli.command.ArgumentTypes;
import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.command.Refused;
import io.rafttsdb.cli.terminal.ProgramName;
import io.rafttsdb.node.config.PrometheusDuration;
import io.rafttsdb.node.ha.HaEndpoint;
import io.rafttsdb.storage.model.HaSender;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "prefer",
    header = "Makes one sender the writer of all series that it sends.",
    description = {
      "Makes one sender the writer of all series that it sends, even if the others are"
          + " on time. Use it while another sender can't reach some targets, or before"
          + " stopping one."
    },
    footer = {
      "  raft-tsdb ha prefer b --cluster eu --for 1h",
      "  raft-tsdb ha prefer b --cluster eu --for 0s    ends the preference"
    })
final class HaPreferCommand implements Callable<Integer> {

  @Parameters(
      paramLabel = "REPLICA",
      description = "The value of the sender's replica label, as `raft-tsdb ha` shows it.")
  private String haSender;

  @Option(
      names = "--cluster",
      paramLabel = "C",
      description = "The sender's cluster; omit it if `raft-tsdb ha` shows none.",
      defaultValue = "")
  private String group;

  @Option(
      names = "--for",
      required = true,
      paramLabel = "TIME",
      description = "How long to prefer it, at most 7d; 0s ends the preference.",
      converter = ArgumentTypes.DurationConverter.class)
  private Duration length;

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (!console.command().parent().commandLine().getParseResult().matchedArgs().isEmpty()) {
      throw cluster.usage("expected all options after prefer");
    }
    HaSender preferred = new HaSender(group, haSender);
    if (!length.isZero()) {
      List<HaSender> known =
          HaCommand.lines(cluster.client().get(HaEndpoint.PATH)).stream()
              .map(HaCommand.Line::haSender)
              .toList();
      if (!known.contains(preferred)) {
        throw new Refused(
            "has no HA sender " + HaCommand.text(preferred) + ", expected one of " + texts(known));
      }
    }
    String time = PrometheusDuration.format(length);
    String _ =
        cluster
            .client()
            .request("POST", HaEndpoint.PATH)
            .with("cluster", group)
            .with("for", time)
            .with("replica", haSender)
            .send()
            .text();
    console.say(
        length.isZero()
            ? "no sender" + HaCommand.of(group) + " is preferred any more"
            : HaCommand.text(preferred) + " writes all series that it sends, for " + time);
    return ExitCode.OK;
  }

  private static String texts(List<HaSender> haSenders) {
    return haSenders.isEmpty()
        ? "those that `" + ProgramName.calledAs() + " ha` shows: there are none"
        : haSenders.stream().map(HaCommand::text).collect(Collectors.joining(", "));
  }
}
