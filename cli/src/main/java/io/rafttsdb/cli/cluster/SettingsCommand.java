package io.rafttsdb.cli.cluster;

import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.ClusterSettings;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.terminal.Terminal;
import io.rafttsdb.node.settings.SettingsReport;
import io.rafttsdb.node.settings.SettingsTable;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.Settings;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help;
import picocli.CommandLine.IModelTransformer;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "settings",
    header = "Shows or changes cluster-wide settings, such as retention.",
    description = {
      "Shows the cluster-wide settings, or changes some of them on all nodes. See docs/settings.md.",
      "A change that would delete stored samples says which, and needs your confirmation. 6m is six minutes, not months.",
      "Give retention_filter once for each filter. A call replaces the whole list, and an empty value clears it.",
      "NAME.TENANT=VALUE gives one tenant its own limit on series, rules, write rate or query size. An empty value removes it."
    },
    modelTransformer = SettingsCommand.ListedNames.class,
    footer = {
      "  raft-tsdb settings",
      "  raft-tsdb settings retention_time=30d retention_size=none",
      "  raft-tsdb settings max_series_per_tenant.shop=500000",
      "  raft-tsdb settings retention_filter='{env=\"dev\"}:7d'"
    })
public final class SettingsCommand implements Callable<Integer> {

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  @Option(names = "--json", description = "Print the node's JSON response.")
  private boolean json;

  @Parameters(paramLabel = "NAME=VALUE", arity = "0..*", description = "Settings to change.")
  private List<String> assignments = new ArrayList<>();

  @Option(
      names = "--yes",
      description =
          "Confirm a change that deletes or risks samples, gives them to tenants, or leaves a filter without effect.")
  private boolean isConfirmed;

  /** Adds the names to the help only when it is shown, so that other commands start no slower. */
  static final class ListedNames implements IModelTransformer {
    @Override
    public CommandSpec transform(CommandSpec command) {
      command
          .usageMessage()
          .sectionMap()
          .put(UsageMessageSpec.SECTION_KEY_DESCRIPTION, ListedNames::describe);
      return command;
    }

    private static String describe(Help help) {
      StringBuilder text = new StringBuilder(help.description());
      for (SettingsTable.Topic topic : SettingsTable.Topic.values()) {
        text.append(
            help.createHeading(
                "%s: %s.%n", topic.title(), String.join(", ", SettingsTable.names(topic::equals))));
      }
      return text.toString();
    }
  }

  /** Repeated filters add up; any other setting may be given once. */
  private Map<String, String> changes() {
    Map<String, String> changes = new TreeMap<>();
    for (String assignment : assignments) {
      String[] parts = assignment.split("=", 2);
      if (parts.length < 2) {
        throw cluster.usage("expected NAME=VALUE, got '" + assignment + "'");
      }
      if (parts[0].isBlank()) {
        throw cluster.usage("expected NAME=VALUE, got " + assignment);
      }
      if (changes.containsKey(parts[0]) && !parts[0].equals(Settings.RETENTION_FILTER.name())) {
        throw cluster.usage(parts[0] + " is given twice, the second time in " + assignment);
      }
      changes.merge(parts[0], parts[1], (first, next) -> first + ", " + next);
    }
    return changes;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    PrintWriter out = console.out();
    Map<String, String> changes = changes();
    Map<String, String> before = changes.isEmpty() ? Map.of() : cluster.client().settings();
    String answer =
        changes.isEmpty()
            ? cluster.client().request("GET", ClusterClient.SETTINGS).send().text()
            : set(changes);
    if (answer == null) {
      return ExitCode.NOT_DONE;
    }
    Map<String, String> settings = JsonRecords.read(answer, SettingsReport.class).settings();
    SettingsTable.differences(changes.keySet(), before, settings).forEach(console.err()::println);
    ClusterSettings.warnings(changes, settings).forEach(this::say);
    if (json) {
      out.print(answer);
    } else {
      int width = settings.keySet().stream().mapToInt(String::length).max().orElse(0);
      settings.forEach(
          (name, value) -> out.println(name + " ".repeat(width + 1 - name.length()) + value));
      if (changes.containsKey(Settings.BLOCK_ENCODING.name())) {
        out.print(effectOf(BlockEncoding.parse(changes.get(Settings.BLOCK_ENCODING.name()))));
      }
    }
    return ExitCode.OK;
  }

  /** Returns the node's answer, or null if it asks for a confirmation that is not given. */
  private @Nullable String set(Map<String, String> changes)
      throws IOException, InterruptedException {
    if (isConfirmed) {
      return ClusterSettings.changeConfirmed(cluster.client(), changes);
    }
    // The node asks only if stored series have the label, but a typing error would stay too.
    if (changes.containsKey(Settings.TENANT_LABEL.name())
        && Terminal.isInteractive()
        && !Terminal.confirms("tenant_label can't be changed later. Continue?", this::say)) {
      return null;
    }
    return ClusterSettings.change(
        cluster.client(),
        changes,
        reasons -> {
          say(reasons);
          return Terminal.confirms("Continue?", this::say);
        });
  }

  /** On standard error, so that the output of {@code --json} stays JSON. */
  private void say(String line) {
    PrintWriter err = console.err();
    err.println(Terminal.escaped(line));
    err.flush();
  }

  private static String effectOf(BlockEncoding encoding) {
    return switch (encoding) {
      case DENSE ->
          """

          Merged and imported blocks are now dense, and existing ones are converted in the background.
          No sample changes. Prometheus and promtool can't open dense blocks, so run `raft-tsdb convert`
          on a snapshot first; scheduled and pulled backups are converted by default.
          Changing this setting back converts nothing. See docs/history.md.
          """;
      case PROMETHEUS ->
          """

          New blocks are in Prometheus's encoding. Any dense blocks stay dense, and so does whatever is
          merged with them. See "Going back" in docs/history.md.
          """;
    };
  }
}
