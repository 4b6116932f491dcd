package io.rafttsdb.cli.rules;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.ClusterRules;
import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.ProgramName;
import io.rafttsdb.cli.terminal.Terminal;
import io.rafttsdb.cli.terminal.TextTable;
import io.rafttsdb.node.config.ConfigError;
import io.rafttsdb.node.config.PrometheusDuration;
import io.rafttsdb.node.rules.file.RuleChange;
import io.rafttsdb.node.rules.file.RuleChange.Kind;
import io.rafttsdb.node.rules.file.RuleFile;
import io.rafttsdb.node.rules.file.RuleFile.Checked;
import io.rafttsdb.node.rules.file.RuleFile.RuleError;
import io.rafttsdb.node.rules.file.RuleFile.RuleError.Fault;
import io.rafttsdb.node.rules.file.RuleFiles;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.text.JsonObject;
import io.rafttsdb.promql.parse.Feature;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code raft-tsdb rules}: checks rule files and manages a cluster's recording and alerting rules.
 */
@Command(
    name = "rules",
    description = "Manages the recording and alerting rules that the cluster evaluates.",
    footer = {
      "  raft-tsdb rules check node.yml       validate a file, without a node",
      "  raft-tsdb rules load node.yml        load a file as namespace node",
      "  raft-tsdb rules list                 the cluster's groups and their health",
      "  raft-tsdb rules diff rules/          what sync would change",
      "  raft-tsdb rules sync rules/          replace all rules with these files",
      "  raft-tsdb rules export rules/        write the cluster's rules to files",
      "  raft-tsdb rules delete node          delete a namespace or its groups",
      "  raft-tsdb rules backfill node cpu --start 30d     history for new rules"
    },
    subcommands = {
      RulesCommand.Check.class,
      RulesCommand.ListRules.class,
      RulesCommand.Load.class,
      RulesCommand.Diff.class,
      RulesCommand.Sync.class,
      RulesExportCommand.class,
      RulesCommand.Delete.class,
      RulesBackfillCommand.class
    })
public final class RulesCommand implements Runnable {

  @Spec private CommandSpec spec;

  @Override
  public void run() {
    throw new ParameterException(
        spec.commandLine(), "expected one of " + String.join(", ", spec.subcommands().keySet()));
  }

  private static Instant now() {
    return InstantSource.system().instant();
  }

  /** Uploads the changed namespaces first, then deletes those that are no longer wanted. */
  private static void make(
      ClusterOptions cluster, List<RuleChange> changes, SortedMap<String, List<RuleGroup>> wanted)
      throws IOException, InterruptedException {
    Set<String> namespaces = new LinkedHashSet<>();
    changes.forEach(change -> namespaces.add(change.namespace()));
    for (String namespace : namespaces) {
      List<RuleGroup> groups = wanted.get(namespace);
      if (groups != null) {
        String file = RuleFile.write(groups);
        cluster
            .request("PUT", ClusterRules.path(namespace))
            .body(BodyPublishers.ofString(file))
            .submit();
      }
    }
    for (String namespace : namespaces) {
      if (!wanted.containsKey(namespace)) {
        cluster.request("DELETE", ClusterRules.path(namespace)).submit();
      }
    }
  }

  private static void print(ClusterOptions cluster, List<RuleChange> changes, boolean json) {
    PrintWriter out = cluster.out();
    if (json) {
      List<JsonObject> list =
          changes.stream()
              .map(change ->
                  new JsonObject()
                      .with("change", word(change.kind()))
                      .with("namespace", change.namespace())
                      .with("group", change.group())
                      .with("rules", change.rules()))
              .toList();
      out.print(new String(new JsonObject().with("changes", list).toBytes(), UTF_8));
      return;
    }
    if (changes.isEmpty()) {
      out.println("no difference: the cluster has these rules");
      return;
    }
    TextTable table = new TextTable(List.of("CHANGE", "NAMESPACE", "GROUP", "RULES"));
    for (RuleChange change : changes) {
      table.add(
          List.of(
              word(change.kind()),
              change.namespace(),
              change.group(),
              change.kind() == Kind.CHANGE && change.rules().isEmpty()
                  ? "(order or settings)"
                  : String.join(", ", change.rules())));
    }
    table.print(out);
  }

  private static String word(Kind kind) {
    return kind.name().toLowerCase(Locale.ROOT);
  }

  private static final String FILES =
      "Prometheus rule files, or directories of .yml and .yaml files. Each file is a"
          + " namespace, named after the file without its extension.";

  @Command(
      name = "list",
      description = "Lists the cluster's rule groups.",
      footer = "  raft-tsdb rules list")
  static final class ListRules implements Callable<Integer> {

    @Mixin private ClusterOptions cluster;

    @Option(names = "--json", description = "Print the node's JSON response.")
    private boolean json;

    @Override
    public Integer call() throws IOException, InterruptedException {
      PrintWriter out = cluster.out();
      String body = cluster.get("/api/v1/rules");
      if (json) {
        out.println(body);
        return ExitCode.OK;
      }
      List<JsonObject> groups =
          JsonObject.parse(body.getBytes(UTF_8)).object("data").list("groups", group -> group);
      if (groups.isEmpty()) {
        out.println("The cluster has no rules. To load those of a file that Prometheus reads:");
        out.println();
        out.println(ProgramName.example("  raft-tsdb rules load FILE") + " --url " + cluster.url());
        return ExitCode.OK;
      }
      TextTable table =
          new TextTable(List.of("NAMESPACE", "GROUP", "RULES", "INTERVAL", "EVALUATED", "HEALTH"));
      for (JsonObject group : groups) {
        List<JsonObject> rules = group.list("rules", rule -> rule);
        table.add(
            List.of(
                group.text("file"),
                group.text("name"),
                Integer.toString(rules.size()),
                interval(group),
                evaluated(Instant.parse(group.text("lastEvaluation"))),
                health(group)));
      }
      table.print(out);
      return ExitCode.OK;
    }

    private static String interval(JsonObject group) {
      double seconds = Double.parseDouble(group.texts().getOrDefault("interval", "0"));
      return PrometheusDuration.format(Duration.ofMillis(Math.round(seconds * 1000)));
    }

    private static String evaluated(Instant last) {
      return last.isBefore(Instant.EPOCH)
          ? "never"
          : Humanize.duration(Duration.between(last, now())) + " ago";
    }

    /** The group's own trouble comes first. Nodes of earlier releases report only the rules'. */
    static String health(JsonObject group) throws IOException {
      List<JsonObject> rules = group.list("rules", rule -> rule);
      if (!group.has("lastError")) {
        return health(rules);
      }
      String reason = group.text("lastError");
      List<JsonObject> others = new ArrayList<>();
      for (JsonObject rule : rules) {
        if (rule.has("lastError") && !reason.contains(rule.text("lastError"))) {
          others.add(rule);
        }
      }
      String own = group.text("health") + ": " + reason;
      return others.isEmpty() ? own : own + "; " + health(others);
    }

    /** Shows only the first error; {@code --json} has the others. */
    private static String health(List<JsonObject> rules) throws IOException {
      List<String> errors = new ArrayList<>();
      Set<String> healths = new LinkedHashSet<>();
      List<String> withoutSeries = new ArrayList<>();
      for (JsonObject rule : rules) {
        healths.add(rule.text("health"));
        if (rule.has("lastError")) {
          errors.add(rule.text("name") + ": " + rule.text("lastError"));
        }
        if (rule.has("lastSeriesFetched") && rule.number("lastSeriesFetched") == 0) {
          withoutSeries.add(rule.text("name"));
        }
      }
      if (!errors.isEmpty()) {
        return errors.size() + " failing, " + errors.getFirst();
      }
      if (!withoutSeries.isEmpty()) {
        int more = withoutSeries.size() - 1;
        String found = withoutSeries.getFirst() + (more == 0 ? "" : " and " + more + " more");
        healths.add("no series for " + found);
      }
      return String.join(", ", healths);
    }
  }

  /** The base of load, diff and sync, which compare the cluster's rules with files. */
  abstract static class OfFiles implements Callable<Integer> {

    @Parameters(paramLabel = "FILE", arity = "1..*", description = FILES)
    private List<String> files;

    @Option(names = "--json", description = "Print the changes as JSON.")
    private boolean json;

    @Mixin private ClusterOptions cluster;

    /** Whether namespaces without a file are kept. */
    boolean keepsOthers() {
      return false;
    }

    boolean changesCluster() {
      return true;
    }

    @Override
    public final Integer call() throws IOException, InterruptedException, ConfigError {
      SortedMap<String, List<RuleGroup>> wanted = RuleFiles.read(files);
      SortedMap<String, List<RuleGroup>> present = new TreeMap<>(ClusterRules.present(cluster));
      if (keepsOthers()) {
        present.keySet().retainAll(wanted.keySet());
      }
      List<RuleChange> changes = RuleChange.between(present, wanted);
      if (changesCluster()) {
        make(cluster, changes, wanted);
      }
      print(cluster, changes, json);
      return ExitCode.OK;
    }
  }

  @Command(
      name = "load",
      description =
          "Loads rule files. Each file replaces all groups of its namespace at once; other"
              + " namespaces are kept.",
      footer = "  raft-tsdb rules load rules/node.yml")
  static final class Load extends OfFiles {
    @Override
    boolean keepsOthers() {
      return true;
    }
  }

  @Command(
      name = "diff",
      description = "Shows what `sync` would change, and changes nothing.",
      footer = "  raft-tsdb rules diff rules/")
  static final class Diff extends OfFiles {
    @Override
    boolean changesCluster() {
      return false;
    }
  }

  @Command(
      name = "sync",
      description =
          "Makes the cluster's rules match the files, deleting all others, and prints the"
              + " changes.",
      footer = "  raft-tsdb rules sync rules/")
  static final class Sync extends OfFiles {}

  @Command(
      name = "delete",
      description = "Deletes a namespace, or some of its groups.",
      footer = {
        "  raft-tsdb rules delete node          all groups of node.yml",
        "  raft-tsdb rules delete node disks    one of them"
      })
  static final class Delete implements Callable<Integer> {

    @Parameters(
        index = "0",
        paramLabel = "NAMESPACE",
        description = "The namespace, as `raft-tsdb rules list` shows it.")
    private String namespace;

    @Parameters(
        index = "1..*",
        arity = "0..*",
        paramLabel = "GROUP",
        description = "Groups to delete (default: all).")
    private List<String> groups = List.of();

    @Option(names = "--json", description = "Print the changes as JSON.")
    private boolean json;

    @Mixin private ClusterOptions cluster;

    @Override
    public Integer call() throws IOException, InterruptedException {
      SortedMap<String, List<RuleGroup>> present = ClusterRules.present(cluster);
      List<RuleGroup> known = present.get(namespace);
      if (known == null) {
        throw unknown("namespace " + namespace, present.keySet());
      }
      Set<String> names = new LinkedHashSet<>(known.stream().map(RuleGroup::name).toList());
      for (String group : groups) {
        if (!names.contains(group)) {
          throw unknown("group " + group + " of " + namespace, names);
        }
      }
      List<RuleGroup> left =
          known.stream()
              .filter(group -> !groups.isEmpty() && !groups.contains(group.name()))
              .toList();
      for (String group : groups) {
        cluster
            .request("DELETE", ClusterRules.path(namespace) + "/" + ClusterOptions.escaped(group))
            .submit();
      }
      if (groups.isEmpty()) {
        cluster.request("DELETE", ClusterRules.path(namespace)).submit();
      }
      print(
          cluster,
          RuleChange.between(
              new TreeMap<>(Map.of(namespace, known)), new TreeMap<>(Map.of(namespace, left))),
          json);
      return ExitCode.OK;
    }

    private static ClusterOptions.Refused unknown(String what, Set<String> known) {
      return new ClusterOptions.Refused(
          "has no "
              + what
              + (known.isEmpty()
                  ? ": it has no rules"
                  : ", expected one of " + String.join(", ", known)));
    }
  }

  @Command(
      name = "check",
      description = {
        "Checks rule files, and prints each one's number of rules or all its errors."
            + " Needs no running node."
      },
      footer = "  raft-tsdb rules check alerts.yaml recording.yaml",
      exitCodeList = {"0:all files are valid", "5:a file is invalid or unreadable"})
  static final class Check implements Callable<Integer> {

    @Spec private CommandSpec spec;

    @Parameters(
        paramLabel = "FILE",
        arity = "1..*",
        description = "Rule files, or directories of them.")
    private List<String> places;

    @Override
    public Integer call() {
      PrintWriter out = spec.commandLine().getOut();
      boolean good = true;
      for (String place : places) {
        try {
          for (Path file : RuleFiles.files(place)) {
            good &= check(file, out);
          }
        } catch (ConfigError e) {
          out.println(Terminal.escaped(String.valueOf(e.getMessage())));
          good = false;
        } catch (IOException e) {
          out.println(Terminal.escaped(CommandErrors.text(e)));
          good = false;
        }
      }
      return good ? ExitCode.OK : ExitCode.NOT_DONE;
    }

    private static boolean check(Path file, PrintWriter out) {
      try {
        Checked checked = RuleFile.check(RuleFiles.text(file), Feature.none());
        for (Fault warning : checked.warnings()) {
          out.println(Terminal.escaped(file + ":" + warning + " (only a warning)"));
        }
        List<RuleGroup> groups = checked.groups();
        long rules = groups.stream().mapToLong(group -> group.rules().size()).sum();
        out.println(
            Terminal.escaped(
                file
                    + ": "
                    + Humanize.count(groups.size(), "group")
                    + ", "
                    + Humanize.count(rules, "rule")));
        return true;
      } catch (RuleError e) {
        e.faults().forEach(fault -> out.println(Terminal.escaped(file + ":" + fault)));
      } catch (CharacterCodingException e) {
        out.println(Terminal.escaped(file + ": the file is not valid UTF-8"));
      } catch (IOException e) {
        out.println(Terminal.escaped(CommandErrors.text(e)));
      }
      return false;
    }
  }
}
