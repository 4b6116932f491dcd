package io.rafttsdb.cli.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;
import static java.util.stream.Collectors.joining;

import io.rafttsdb.cli.backup.ImportLosses;
import io.rafttsdb.cli.backup.TextImport;
import io.rafttsdb.cli.command.ArgumentTypes;
import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.ClusterRules;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.command.Refused;
import io.rafttsdb.cli.command.TemporaryDirectory;
import io.rafttsdb.cli.format.SampleBlocks;
import io.rafttsdb.cli.rules.PastEvaluations.Slots;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.node.rules.file.Rule;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.rules.state.RuleNamespaces;
import io.rafttsdb.node.rules.state.SlotPlan;
import io.rafttsdb.node.settings.RuleSettings;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.storage.api.Settings;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "backfill",
    header = "Evaluates new recording rules over the past.",
    description = {
      "Backfills new recording rules: evaluates a group's rules at each past evaluation"
          + " time since --start, and imports the results, with stale markers where series end.",
      "Safe to repeat. Without users, all nodes need admin-api = true (--web.enable-admin-api)."
    },
    footer = "  raft-tsdb rules backfill node cpu --start 30d",
    exitCodeList = {
      "0:everything was imported",
      "5:not everything was imported; the output says why"
    })
final class RulesBackfillCommand implements Callable<Integer>, ClusterOptions.SelectsTenant {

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
  @Mixin private CommandConsole console;

  private final InstantSource clock = InstantSource.system();

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (start.time().isAfter(requireNonNullElse(end, clock.instant()))) {
      throw cluster.usage("--start: expected a time before the end, got " + start.time());
    }
    String rules =
        cluster
            .client()
            .request("GET", ClusterRules.PATH)
            .asTenant(cluster.tenant().orElse(null))
            .send()
            .text();
    List<RuleGroup> groups = RuleNamespaces.parse(rules).get(namespace);
    RuleGroup group =
        groups == null
            ? null
            : groups.stream().filter(each -> each.name().equals(name)).findFirst().orElse(null);
    if (group == null) {
      throw new Refused(
          "has no group " + name + " in namespace " + namespace + ": see raft-tsdb rules list");
    }
    boolean isAll = true;
    Map<String, String> settings = cluster.client().settings();
    Slots slots = slots(group, RuleSettings.DEFAULT.with(settings));
    String tenantLabel = settings.getOrDefault(Settings.TENANT_LABEL.name(), "");
    BackfillOrder order = BackfillOrder.of(group, tenantLabel);
    try (HttpClient client = cluster.client().newHttpClient()) {
      for (BackfillOrder.Step step : order.steps()) {
        console.say(step.rule().name());
        isAll &=
            backfill(
                new RuleBackfill(
                    cluster, client, group, step.rule(), step.laterSiblings(), slots, tenantLabel));
      }
    }
    if (!order.leftOut().isEmpty()) {
      console.say(
          "not backfilled: "
              + order.leftOut().stream().map(Rule::name).collect(joining(", "))
              + ". Each may read its own results or a later rule's, or depends on a rule that does."
              + " If that is not meant, put its inputs first, or exclude them with a matcher");
      return ExitCode.NOT_DONE;
    }
    return isAll ? ExitCode.OK : ExitCode.NOT_DONE;
  }

  /** The same times as those at which the cluster evaluates the group. */
  private Slots slots(RuleGroup group, RuleSettings settings)
      throws IOException, InterruptedException {
    RuleGroup.SampleTimes times =
        SlotPlan.sampleTimes(
            group, cluster.tenant().orElse(""), namespace, settings, clock.millis() - delayMs());
    long lastMs = end == null ? times.newestMs() : Math.min(times.newestMs(), end.toEpochMilli());
    long steps = (times.newestMs() - start.time().toEpochMilli()) / times.intervalMs();
    return new Slots(
        times.newestMs() - steps * times.intervalMs(),
        lastMs,
        times.newestMs(),
        times.intervalMs(),
        settings.lookback());
  }

  /** A group that waits for deltas records its last minute itself, once they have arrived. */
  private long delayMs() throws IOException, InterruptedException {
    String body =
        cluster
            .client()
            .request(
                "GET", "/api/v1/rules?type=record&rule_group%5B%5D=" + ClusterClient.escaped(name))
            .asTenant(cluster.tenant().orElse(null))
            .send()
            .text();
    return JsonRecords.readData(body.getBytes(UTF_8), RulesListCommand.Listing.class)
        .groups()
        .stream()
        .filter(each -> each.file().equals(namespace))
        .mapToLong(each -> Math.round(each.delay() * 1000))
        .findFirst()
        .orElse(0);
  }

  private boolean backfill(RuleBackfill rule) throws IOException, InterruptedException {
    try (TemporaryDirectory directory = new TemporaryDirectory(scratch)) {
      SampleBlocks samples = new SampleBlocks(directory.path());
      boolean isAllEvaluated;
      try (Progress progress = Progress.of(console.command(), Progress.Unit.TIME, 0)) {
        isAllEvaluated = rule.collect(samples, progress);
      }
      ImportLosses losses = ImportLosses.ofBackfill(cluster.client(), console, clock.instant());
      return new TextImport(cluster.client(), console, losses, clock.instant(), scratch)
              .run(samples)
          && isAllEvaluated;
    }
  }
}
