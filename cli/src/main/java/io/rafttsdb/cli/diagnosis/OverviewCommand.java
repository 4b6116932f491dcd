package io.rafttsdb.cli.diagnosis;

import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.TextTable;
import io.rafttsdb.node.diagnosis.DiagnosisEndpoints;
import io.rafttsdb.node.diagnosis.Overview;
import io.rafttsdb.promql.ast.Printer;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "overview",
    header = "Says whether the cluster is well and, if not, what to do.",
    description = "Says whether the cluster is well and, if not, what to do. Needs no majority.",
    footer = "  raft-tsdb overview",
    exitCodeList = {"0:no problem is critical", "5:one is, or the node does not answer"})
public final class OverviewCommand implements Callable<Integer> {

  private static final int EVENTS_MAX = 10;
  private static final String NONE = "-";

  @Option(names = "--json", description = "Print the node's answer, for scripts.")
  private boolean isJson;

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  record Head(long minTime) {}

  record Largest(
      Head headStats,
      List<Counted> seriesCountByMetricName,
      List<Counted> labelValueCountByLabelName) {}

  record Counted(String name, long value) {}

  @Override
  public Integer call() throws IOException, InterruptedException {
    Overview overview =
        Shown.report(
            console,
            cluster.client().request("GET", DiagnosisEndpoints.OVERVIEW),
            Overview.class,
            isJson,
            this::print);
    if (!isJson) {
      printLargest();
    }
    return overview.problems().stream().anyMatch(Overview.Problem::critical)
        ? ExitCode.NOT_DONE
        : ExitCode.OK;
  }

  private void print(Overview overview) {
    if (overview.problems().isEmpty()) {
      console.say("No problems found.");
    }
    for (Overview.Problem each : overview.problems()) {
      console.say((each.critical() ? "critical: " : "warning: ") + Shown.oneLine(each.text()));
      console.say("  " + each.advice());
    }
    TextTable graphs = new TextTable(List.of("LAST HOUR", "OF", "NOW", "LEAST", "MOST"));
    for (Overview.Graph graph : overview.graphs()) {
      graph.lines().forEach((name, values) -> graphs.add(row(graph, name, values)));
    }
    console.say("");
    graphs.print(console.out());
    console.say("");
    overview
        .disks()
        .forEach((node, disk) ->
            console.say(
                "Disk of "
                    + node
                    + ": "
                    + Humanize.bytes(disk.freeBytes())
                    + " of "
                    + Humanize.bytes(disk.sizeBytes())
                    + " free"
                    + (disk.daysLeft() == null
                        ? ""
                        : ", full in "
                            + (disk.daysLeft() < 2
                                ? Shown.time(disk.daysLeft() * Duration.ofDays(1).toSeconds())
                                : Humanize.count(Math.round(disk.daysLeft()), "day")))));
    overview.facts().forEach((title, fact) -> console.say(title + ": " + fact));
    console.say("");
    overview.events().stream()
        .limit(EVENTS_MAX)
        .forEach(event ->
            console.say(Instant.ofEpochSecond(event.timeMs() / 1000) + "  " + event.text()));
  }

  static List<String> row(Overview.Graph graph, String name, List<Double> values) {
    // A mean time of zero stands for a step without any request.
    Predicate<Double> isMeasured = value -> value > 0 || !graph.unit().equals("seconds");
    List<Double> measured = values.stream().filter(isMeasured).toList();
    if (measured.isEmpty()) {
      return List.of(graph.title(), name, NONE, NONE, NONE);
    }
    return List.of(
        graph.title(),
        name,
        isMeasured.test(values.getLast()) ? amount(graph, values.getLast()) : NONE,
        amount(graph, Collections.min(measured)),
        amount(graph, Collections.max(measured)));
  }

  private static String amount(Overview.Graph graph, double value) {
    return switch (graph.unit()) {
      case "bytes" -> Humanize.bytes(value);
      case "seconds" -> Shown.time(value);
      default -> value < 10 ? String.format(Locale.ROOT, "%.1f", value) : Humanize.count(value);
    };
  }

  private void printLargest() throws InterruptedException {
    console.say("");
    try {
      Largest largest =
          cluster
              .client()
              .request("GET", "/api/v1/status/tsdb")
              .with("limit", 3)
              .within(Duration.ofSeconds(10))
              .send()
              .data(Largest.class);
      List<Counted> metrics = new ArrayList<>();
      for (Counted each : largest.seriesCountByMetricName) {
        // The counts include deleted series until the Head's index is next rebuilt.
        if (hasSamples(each.name, OptionalLong.of(largest.headStats.minTime))) {
          metrics.add(each);
        } else if (hasSamples(each.name, OptionalLong.empty())) {
          metrics.add(new Counted(each.name + ", without recent samples", each.value));
        }
      }
      console.say("Metrics with the most series in the Head: " + listed(metrics));
      console.say("Labels with the most values: " + listed(largest.labelValueCountByLabelName));
    } catch (IOException e) {
      console.say("The largest metrics are unknown: the node " + CommandErrors.text(e));
    }
  }

  private boolean hasSamples(String metric, OptionalLong sinceMs)
      throws IOException, InterruptedException {
    var request =
        cluster
            .client()
            .request("GET", "/api/v1/labels")
            .with("lookup", true)
            .with(
                "match[]",
                Printer.selector(
                    List.of(new Matcher(Matcher.Type.EQUAL, Labels.METRIC_NAME, metric))))
            .with("consistency", "stale")
            .within(Duration.ofSeconds(10));
    if (sinceMs.isPresent()) {
      request = request.with("start", sinceMs.getAsLong() / 1000);
    }
    return request.send().data(String[].class).length > 0;
  }

  private static String listed(List<Counted> all) {
    return Shown.orDash(
        all.stream()
            .map(each -> Shown.oneLine(each.name) + " (" + Humanize.count(each.value) + ")")
            .collect(Collectors.joining(", ")));
  }
}
