package io.rafttsdb.cli.rules;

import static java.util.stream.Collectors.joining;

import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.ClusterRules;
import io.rafttsdb.cli.command.ClusterSettings;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.command.Randomness;
import io.rafttsdb.cli.command.Refused;
import io.rafttsdb.cli.command.Rejected;
import io.rafttsdb.cli.command.SourceRecord;
import io.rafttsdb.cli.command.TooLarge;
import io.rafttsdb.node.config.ConfigError;
import io.rafttsdb.node.rules.file.RuleChange;
import io.rafttsdb.node.rules.file.RuleFiles;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.rules.state.RuleNamespaces;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.node.settings.DeclaredSettings;
import io.rafttsdb.node.settings.SettingsReport;
import io.rafttsdb.node.settings.SettingsTable;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.TenantLimit;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "apply",
    header = "Makes settings and rules equal to files.",
    description = {
      "Makes the cluster's settings, tenants' limits and rules equal to files, and prints the changes. See docs/apply.md.",
      "It changes only the settings that the files name, and only the rules that an apply of the same source has made. After an interruption, run it again."
    },
    footer = {
      "  raft-tsdb apply monitoring/ --source platform",
      "  raft-tsdb apply monitoring/ --source platform --diff",
      "  raft-tsdb apply shop-rules.yaml --source shop --tenant shop"
    },
    exitCodeList = {
      "0:the cluster is as the files say",
      "2:an option or a file is invalid",
      "5:refused, unanswered or partly done",
      "7:with --diff, the cluster differs"
    })
public final class ApplyCommand implements Callable<Integer>, ClusterOptions.ActsAsTenant {

  private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

  private static final String DEFAULT_SOURCE = "default";

  @Parameters(
      paramLabel = "FILE_OR_DIR",
      description =
          "YAML with settings, Prometheus's rule files or PrometheusRule objects. Of a directory, all .yml and .yaml files below it that are not hidden.")
  private Path place;

  @Option(names = "--diff", description = "Show what would change, and change nothing.")
  private boolean isDiff;

  @Option(
      names = "--source",
      paramLabel = "NAME",
      description =
          "The name under which the cluster remembers the rules of these files (default: default). Each set of files needs its own.")
  private @Nullable String source;

  @Option(
      names = "--adopt",
      description =
          "Take over the groups that this source has not made, if they are equal to the files.")
  private boolean adopts;

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      description = "Keep trying for this long while the cluster is unreachable or not ready.")
  private @Nullable Duration wait;

  @Mixin private ObjectOwner owner;

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  @Override
  public Integer call() throws IOException, InterruptedException, ConfigError {
    String name = sourceName();
    SourceFiles files = SourceFiles.read(place);
    if (!files.settings().values().isEmpty()) {
      cluster.refuseTenant("a file with settings");
    }
    for (Path file : files.skipped()) {
      console.say(
          "note: skipped " + file + ": apply reads .yml and .yaml files, but no kustomization");
    }
    long startNanos = System.nanoTime();
    String printed = "";
    while (true) {
      try {
        return applyUndisturbed(name, files);
      } catch (Rejected | Refused | TooLarge | FileSystemException e) {
        throw e;
      } catch (IOException e) {
        if (wait == null || Duration.ofNanos(System.nanoTime() - startNanos).compareTo(wait) >= 0) {
          throw e;
        }
        String line = "waiting: " + cluster.client().url() + " " + CommandErrors.text(e);
        if (!line.equals(printed)) {
          console.say(line);
          printed = line;
        }
        Pause.of(RETRY_PAUSE);
      }
    }
  }

  private String sourceName() {
    if (source != null) {
      // The name is the last part of a URL, where a proxy would resolve dots.
      if (source.matches("\\.+")) {
        throw cluster.usage("--source: expected a name such as platform, got " + source);
      }
      return source;
    }
    Path path = place.toAbsolutePath().normalize();
    // All pipes have the same few names, so one would remove the rules of another.
    if (path.startsWith("/dev/stdin")
        || (Files.exists(path) && !Files.isRegularFile(path) && !Files.isDirectory(path))) {
      throw cluster.usage(place + " is a pipe: give its rules a name with --source");
    }
    return DEFAULT_SOURCE;
  }

  private int applyUndisturbed(String name, SourceFiles files)
      throws IOException, InterruptedException {
    for (int tries = 1; ; tries++) {
      try {
        return apply(name, files, tries > 1);
      } catch (PlannedWrites.Overtaken e) {
        if (tries == PlannedWrites.TRIES_MAX) {
          throw e;
        }
        console.say("note: somebody else has changed the rules meanwhile, so apply starts again");
        // Runs that pause alike would go on overtaking each other.
        Pause.of(Duration.ofMillis(Randomness.secure().nextLong(RETRY_PAUSE.toMillis())));
      }
    }
  }

  private int apply(String name, SourceFiles files, boolean isRepeated)
      throws IOException, InterruptedException {
    // The rules come first: reading them makes the node catch up, so its settings are current too.
    SortedMap<String, List<RuleGroup>> groups = RuleFiles.groups(files.rules());
    String path = name.equals(DEFAULT_SOURCE) ? place.toAbsolutePath().normalize().toString() : "";
    RulePlan plan = RulePlan.of(name, path, adopts, groups, ClusterRules.present(cluster.client()));
    boolean isElsewhere = source == null && !path.equals(plan.before().place());
    if (groups.isEmpty() && isElsewhere) {
      plan = plan.idle(); // these settings are kept apart from the rules
    }
    DeclaredSettings declared = files.settings();
    Map<String, String> present =
        declared.values().isEmpty() ? Map.of() : cluster.client().settings();
    SortedMap<String, String> settings = declared.differingFrom(present);
    owner.check(cluster, files.rules(), declared.values());
    List<RuleChange> changes = plan.changes();
    long rulesMax = changes.isEmpty() ? Long.MAX_VALUE : rulesMax();
    List<String> obstacles = obstacles(plan, changes, rulesMax);
    doubt(plan, groups, isElsewhere).ifPresent(obstacles::add);
    String blockRange = Settings.BLOCK_RANGE.name();
    if (settings.containsKey(blockRange)) {
      obstacles.add(
          blockRange
              + " is "
              + SettingsTable.textOf(blockRange, present)
              + ", and cannot be changed after the cluster is created");
    }

    plan.notes().forEach(note -> console.say("note: " + note));
    sayOperatorsCopies(plan, groups);
    if (isDiff) {
      print(settings, present);
      print(changes);
      plan.claims().forEach(console::say);
      obstacles.forEach(each -> console.say("apply would refuse: " + each));
      // A node tells what a change would delete only when it is asked to make it.
      Map<String, String> open = declared.unconfirmed(settings);
      if (!open.isEmpty()) {
        console.say(
            "apply may need a confirmation, as it does if samples would be deleted: "
                + confirmation(open));
      }
    } else if (!obstacles.isEmpty()) {
      obstacles.forEach(console::say);
      console.say("not done: nothing " + (isRepeated ? "more " : "") + "was changed");
      return ExitCode.NOT_DONE;
    } else {
      // A node takes all settings or none, so nothing has changed if it refuses one.
      if (!settings.isEmpty() && !change(settings, declared)) {
        return ExitCode.NOT_DONE;
      }
      print(settings, present);
      change(plan, rulesMax);
      plan.claims().forEach(console::say);
    }
    if (settings.isEmpty() && changes.isEmpty() && plan.claims().isEmpty() && obstacles.isEmpty()) {
      console.say("no difference: the cluster is as the files say");
      return ExitCode.OK;
    }
    return isDiff ? ExitCode.DRIFT : ExitCode.OK;
  }

  /** Why the rules that the source would give up may be missing from the files by accident. */
  private Optional<String> doubt(
      RulePlan plan, SortedMap<String, List<RuleGroup>> files, boolean isElsewhere) {
    if (!plan.releases() && !(isElsewhere && plan.dropsRule())) {
      return Optional.empty();
    }
    if (files.isEmpty()) {
      return Optional.of(
          "the source "
              + plan.before().source()
              + " has rules, and "
              + place
              + " has no rule file. "
              + SourceFiles.NO_RULES);
    }
    // Different repositories may be checked out at the same path.
    List<String> named = new ArrayList<>();
    files.forEach((namespace, groups) ->
        groups.forEach(group -> named.add(SourceRecord.key(namespace, group.name()))));
    boolean isUnrelated =
        source == null && !named.isEmpty() && Collections.disjoint(plan.before().groups(), named);
    if (!isElsewhere && !isUnrelated) {
      return Optional.empty();
    }
    String earlier = plan.before().place();
    return Optional.of(
        "this would remove rules that may have come from other files"
            + (earlier.isEmpty() ? "" : ", at " + earlier)
            + ". If these files replace those, add --source "
            + DEFAULT_SOURCE
            + "; if not, give them another name with --source");
  }

  /** Each tenant has its own records, so a source that moves to one leaves its groups behind. */
  private void sayOperatorsCopies(RulePlan plan, SortedMap<String, List<RuleGroup>> groups)
      throws IOException, InterruptedException {
    if (cluster.tenant().isEmpty() || ClusterSettings.ifReadable(cluster.client()).isEmpty()) {
      return;
    }
    SortedMap<String, List<RuleGroup>> operators =
        RuleNamespaces.parse(
            cluster.client().request("GET", ClusterRules.PATH).asTenant(null).send().text());
    if (operators.equals(plan.present())) {
      return; // a proxy may name the tenant in every request
    }
    for (SourceRecord made : SourceRecord.allIn(operators)) {
      groups.forEach((namespace, named) -> {
        if (operators.containsKey(namespace)
            && named.stream()
                .anyMatch(
                    each -> made.groups().contains(SourceRecord.key(namespace, each.name())))) {
          console.say(
              "note: the operator's copy of the namespace "
                  + namespace
                  + " keeps running. To remove it, apply the source "
                  + made.source()
                  + " without --tenant and without these rules");
        }
      });
    }
  }

  /** The tenant's limit, as far as this user can know it. */
  private long rulesMax() throws IOException, InterruptedException {
    String tenant = cluster.tenant().orElse(null);
    if (tenant == null) {
      return Long.MAX_VALUE;
    }
    Map<String, String> settings = ClusterSettings.ifReadable(cluster.client()).orElse(Map.of());
    String common = settings.getOrDefault(TenantLimit.RULES.setting(), "none");
    String max = settings.getOrDefault(TenantLimit.RULES.settingOf(tenant), common);
    return max.equals("none") ? Long.MAX_VALUE : Long.parseLong(max);
  }

  /** The reasons why the rules can't be changed. */
  private List<String> obstacles(RulePlan plan, List<RuleChange> changes, long rulesMax) {
    String tenant = cluster.tenant().orElse("");
    List<String> obstacles = new ArrayList<>(plan.conflicts());
    for (String namespace : changes.stream().map(RuleChange::namespace).distinct().toList()) {
      check(tenant, plan, namespace, plan.wanted().getOrDefault(namespace, List.of()), obstacles);
    }
    check(tenant, plan, SourceRecord.NAMESPACE, List.of(plan.meanwhile().asGroup()), obstacles);
    if (plan.wantedCount() > Math.max(rulesMax, plan.presentCount())) {
      obstacles.add(
          "tenant "
              + tenant
              + " would have "
              + plan.wantedCount()
              + " rules, with one for each source of apply, and may have "
              + rulesMax
              + ": leave some out, or raise "
              + TenantLimit.RULES.settingOf(tenant));
    }
    return obstacles;
  }

  private static void check(
      String tenant,
      RulePlan plan,
      String namespace,
      List<RuleGroup> groups,
      List<String> obstacles) {
    try {
      RuleNamespaces.check(
          tenant, namespace, groups, plan.present().getOrDefault(namespace, List.of()));
    } catch (IllegalArgumentException e) {
      obstacles.add("namespace " + namespace + ": " + e.getMessage());
    }
  }

  /** Returns false if a confirmation is missing. */
  private boolean change(Map<String, String> settings, DeclaredSettings declared)
      throws IOException, InterruptedException {
    Map<String, String> open = declared.unconfirmed(settings);
    String answer =
        ClusterSettings.change(
            cluster.client(),
            settings,
            reasons -> {
              reasons.lines().forEach(console::say);
              return open.isEmpty();
            });
    if (answer == null) {
      console.say(
          "not done: nothing was changed. To go on, put this beside the settings: "
              + confirmation(open));
      return false;
    }
    ClusterSettings.warnings(settings, JsonRecords.read(answer, SettingsReport.class).settings())
        .forEach(console::say);
    return true;
  }

  private static String confirmation(Map<String, String> settings) {
    return settings.entrySet().stream()
        .map(each -> each.getKey() + ": " + SettingsTable.shown(each.getValue()))
        .collect(joining(", ", DeclaredSettings.CONFIRM + ": {", "}"));
  }

  private void change(RulePlan plan, long rulesMax) throws IOException, InterruptedException {
    PlannedWrites writes = new PlannedWrites(cluster.client(), plan);
    try {
      writes.carryOut(rulesMax);
    } finally {
      print(writes.made());
    }
  }

  private void print(Map<String, String> settings, Map<String, String> before) {
    settings.forEach((name, value) ->
        console.say(
            "setting "
                + name
                + ": "
                + SettingsTable.shown(SettingsTable.textOf(name, before))
                + " -> "
                + SettingsTable.shown(value)));
  }

  private void print(List<RuleChange> changes) {
    if (!changes.isEmpty()) {
      RulesCommand.print(console, changes, false);
    }
  }
}
