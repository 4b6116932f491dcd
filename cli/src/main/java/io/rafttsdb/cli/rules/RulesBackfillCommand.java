package io.rafttsdb.cli.rules;

import io.rafttsdb.cli.backup.ImportLosses;
import io.rafttsdb.cli.backup.TextImport;
import io.rafttsdb.cli.command.ArgumentTypes;
import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.ClusterRules;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.command.TemporaryDirectory;
import io.rafttsdb.cli.format.SampleReader;
import io.rafttsdb.client.Consistency;
import io.rafttsdb.client.QueryResult.Matrix;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.ReadOptions;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.node.rules.file.Rule;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.rules.state.RuleNamespaces;
import io.rafttsdb.node.rules.state.SlotPlan;
import io.rafttsdb.node.settings.RuleSettings;
import io.rafttsdb.storage.model.Labels;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "backfill",
    description = {
      "Backfills new recording rules: evaluates a group's rules at each past evaluation"
          + " time since --start, and imports the results. Native histograms are left out.",
      "Safe to repeat. All nodes need admin-api = true (--web.enable-admin-api)."
    },
    footer = "  raft-tsdb rules backfill node cpu --start 30d",
    exitCodeList = {
      "0:everything was imported",
      "5:not everything was imported; the output says why"
    })
final class RulesBackfillCommand implements Callable<Integer> {

  /** Steps per range query. */
  private static final int STEPS_MAX = 1_000;

  private static final ReadOptions OPTIONS =
      new ReadOptions(Consistency.LINEARIZABLE, Duration.ofMinutes(2));

  @Parameters(
      index = "0",
      paramLabel = "NAMESPACE",
      description = "The namespace, as `raft-tsdb rules list` shows it.")
  private String namespace;

  @Parameters(index = "1", paramLabel = "GROUP", description = "The group's name.")
  private String name;

  @Option(
      names = "--start",
      paramLabel = "TIME",
      required = true,
      description =
          "Start time: a duration ago, such as 30d, or " + ArgumentTypes.TimeConverter.FORMS + ".")
  private ArgumentTypes.Since start;

  @Option(names = "--end", paramLabel = "TIME", description = "End time (default: now).")
  private @Nullable Instant end;

  @Option(
      names = "--scratch",
      paramLabel = "DIR",
      description =
          "Scratch directory for building blocks, 20 bytes per sample (default: the"
              + " system's temporary directory).")
  private Path scratch = TemporaryDirectory.defaultParent();

  @Mixin private ClusterOptions cluster;

  private final InstantSource clock = InstantSource.system();

  /** Times at which a group is evaluated, and how far its selectors look back from each. */
  private record Slots(long firstMs, long lastMs, long intervalMs, Duration lookback) {}

  @Override
  public Integer call() throws IOException, InterruptedException {
    List<RuleGroup> groups = RuleNamespaces.parse(cluster.get(ClusterRules.PATH)).get(namespace);
    RuleGroup group =
        groups == null
            ? null
            : groups.stream().filter(each -> each.name().equals(name)).findFirst().orElse(null);
    if (group == null) {
      throw new ClusterOptions.Refused(
          "has no group " + name + " in namespace " + namespace + ": see raft-tsdb rules list");
    }
    boolean isAll = true;
    Slots slots = slots(group);
    try (RaftTsdbClient client = cluster.connect(OPTIONS.deadline())) {
      for (Rule rule : group.rules()) { // in order: a rule may read earlier results
        if (!rule.isAlert()) {
          cluster.out().println(rule.name());
          cluster.out().flush();
          SampleReader evaluation =
              (in, sink, report) -> evaluate(client, group, rule, slots, sink);
          ImportLosses losses = ImportLosses.ofBackfill(cluster, clock.instant());
          isAll &=
              new TextImport(cluster, losses, clock.instant(), scratch)
                  .run(InputStream.nullInputStream(), 0, evaluation);
        }
      }
    }
    return isAll ? ExitCode.OK : ExitCode.NOT_DONE;
  }

  /** The same times as those at which the cluster evaluates the group. */
  private Slots slots(RuleGroup group) throws IOException, InterruptedException {
    RuleSettings settings = RuleSettings.DEFAULT.with(cluster.settings());
    RuleGroup.SampleTimes times = SlotPlan.sampleTimes(group, namespace, settings, clock.millis());
    long lastMs = end == null ? times.newestMs() : Math.min(times.newestMs(), end.toEpochMilli());
    long steps = (times.newestMs() - start.time().toEpochMilli()) / times.intervalMs();
    return new Slots(
        times.newestMs() - steps * times.intervalMs(),
        lastMs,
        times.intervalMs(),
        settings.lookback());
  }

  private static void evaluate(
      RaftTsdbClient client, RuleGroup group, Rule rule, Slots slots, SampleReader.Sink sink)
      throws IOException {
    Duration step = Duration.ofMillis(slots.intervalMs);
    long stepsMs = STEPS_MAX * slots.intervalMs;
    for (long fromMs = slots.firstMs; fromMs <= slots.lastMs; fromMs += stepsMs) {
      Instant from = Instant.ofEpochMilli(fromMs);
      Instant to =
          Instant.ofEpochMilli(Math.min(slots.lastMs, fromMs + stepsMs - slots.intervalMs));
      try {
        if (client.queryRange(rule.expr(), from, to, step, slots.lookback, OPTIONS).value()
            instanceof Matrix matrix) {
          for (TimeSeries series : matrix.series()) {
            Labels.Builder ofSeries = Labels.EMPTY.toBuilder();
            series.labels().forEach(ofSeries::set);
            Labels labels = group.recorded(rule, ofSeries.build());
            for (Sample sample : series.samples()) {
              sink.take(labels, sample.timestampMs(), sample.valueBits());
            }
          }
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException();
      }
    }
  }
}
