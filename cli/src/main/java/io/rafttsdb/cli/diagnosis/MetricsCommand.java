package io.rafttsdb.cli.diagnosis;

import io.rafttsdb.cli.command.ArgumentTypes;
import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.TextTable;
import io.rafttsdb.node.diagnosis.MetricsEndpoint;
import io.rafttsdb.node.usage.LastRead;
import io.rafttsdb.node.usage.MetricReport;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "metrics",
    header = "Shows the largest metrics, and which ones nobody reads.",
    description =
        "Shows each metric's series, and when a query or a rule last read it on any node.",
    footer = {
      "  raft-tsdb metrics",
      "  raft-tsdb metrics --unread",
      "  raft-tsdb metrics --unread --start now-30d --tenant shop"
    },
    exitCodeList = {
      "0:the metrics were shown",
      "5:the cluster did not answer, or --unread lacks a node's record of reads"
    })
public final class MetricsCommand implements Callable<Integer>, ClusterOptions.ActsAsTenant {

  /** Many a dashboard is opened only once a week. */
  private static final Duration TELLING = Duration.ofDays(7);

  @Option(names = "--unread", description = "Only the metrics of which no read is known.")
  private boolean isUnreadOnly;

  @Option(
      names = "--start",
      paramLabel = "TIME",
      description =
          "A metric that was last read before this time counts as unread: "
              + ArgumentTypes.TimeConverter.FORMS
              + ".")
  private @Nullable Instant start;

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "Show at most so many metrics, or all for 0 (default: 100; with --json, all).")
  private @Nullable Integer limit;

  @Option(names = "--json", description = "Print the node's answer, for scripts.")
  private boolean isJson;

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  private final InstantSource clock = InstantSource.system();

  @Override
  public Integer call() throws IOException, InterruptedException {
    int listed = limit != null ? limit : isJson ? 0 : 100;
    if (listed < 0) {
      throw cluster.usage("--limit: expected 0 or more");
    }
    if (start != null && start.isAfter(clock.instant())) {
      throw cluster.usage("--start: expected a time in the past, got " + start);
    }
    MetricReport report =
        Shown.report(
            console,
            cluster
                .client()
                .request("GET", MetricsEndpoint.PATH)
                .ofNewRoute()
                .with("unread", isUnreadOnly)
                .with("start", start)
                .with("limit", listed),
            MetricReport.class,
            isJson,
            this::print);
    if (report.silentNodes().isEmpty()) {
      return ExitCode.OK;
    }
    console
        .err()
        .println(
            (isUnreadOnly ? "not done: " : "warning: ")
                + "no metric can be called unread without the record of "
                + String.join(", ", report.silentNodes())
                + ". Start or upgrade that node, or remove it if it is gone for good. If it is up,"
                + " try again in a minute, and then see its log");
    console.err().flush();
    return isUnreadOnly ? ExitCode.NOT_DONE : ExitCode.OK;
  }

  private void print(MetricReport report) {
    Long sinceMs = report.knownSinceMs();
    if (!report.metrics().isEmpty()) {
      TextTable table = new TextTable(List.of("METRIC", "SERIES", "LAST READ", "BY"));
      report.metrics().forEach(each -> table.add(row(each)));
      table.print(console.out());
    } else if (!isUnreadOnly) {
      console.say("No metric has active series. Series in blocks are not counted.");
    } else if (sinceMs != null) {
      console.say("Every metric with active series has been read.");
    }
    if (report.omitted() > 0) {
      console.say("and " + Humanize.count(report.omitted()) + " more; --limit 0 shows all");
    }
    if (sinceMs != null) {
      printSince(sinceMs);
    }
  }

  private void printSince(long sinceMs) {
    Instant since = Instant.ofEpochMilli(sinceMs).truncatedTo(ChronoUnit.SECONDS);
    console.say("All reads are known since " + since + ", " + ago(sinceMs) + ".");
    if (start != null && sinceMs > start.toEpochMilli()) {
      console.say(
          "warning: that is after --start, so a metric that was read in between may look unused");
    } else if (age(sinceMs).compareTo(TELLING) < 0) {
      console.say(
          "warning: that is less than a week, so a metric that is seldom read may look unused");
    }
  }

  private List<String> row(MetricReport.Metric metric) {
    Long lastMs = metric.lastReadMs();
    LastRead.Reader reader = metric.readBy();
    return List.of(
        metric.name(),
        Long.toString(metric.series()),
        lastMs != null ? ago(lastMs) : metric.unread() ? "unread" : "unknown",
        reader == null ? "-" : reader.name().toLowerCase(Locale.ROOT));
  }

  private String ago(long timeMs) {
    return Humanize.duration(age(timeMs)) + " ago";
  }

  private Duration age(long timeMs) {
    return Duration.ofMillis(Math.max(0, clock.millis() - timeMs));
  }
}
