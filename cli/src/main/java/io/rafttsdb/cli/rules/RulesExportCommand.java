package io.rafttsdb.cli.rules;

import io.rafttsdb.cli.backup.BackupPlace;
import io.rafttsdb.cli.backup.BucketOptions;
import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.ClusterRules;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.command.SourceRecord;
import io.rafttsdb.node.backup.BackupCatalog;
import io.rafttsdb.node.backup.BackupState;
import io.rafttsdb.node.rules.file.RuleFile;
import io.rafttsdb.node.rules.file.RuleFiles;
import io.rafttsdb.node.rules.state.RuleNamespaces;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "export",
    header = "Writes the rules of the cluster or a backup to files.",
    description =
        "Writes the rules of the cluster, or of a backup, as one Prometheus rule file per"
            + " namespace. `rules sync` loads them again.",
    footer = {
      "  raft-tsdb rules export rules/",
      "  raft-tsdb rules export rules/ --from /backup/20261125T081500Z-0f3a77c1d2e4b596"
    })
final class RulesExportCommand implements Callable<Integer>, ClusterOptions.ActsAsTenant {

  @Parameters(
      paramLabel = "DIR",
      description =
          "Directory for the files. It is created if needed, and must have no rule files.")
  private Path directory;

  @Option(
      names = "--from",
      paramLabel = "BACKUP",
      description = "Read this backup, on this machine or in a bucket, instead of the cluster.")
  private @Nullable String backup;

  @Mixin private BucketOptions buckets;

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (RuleFiles.areIn(directory)) {
      throw cluster.usage(
          directory + " already has rule files. Delete them, or name another directory");
    }
    List<String> unreadable = new ArrayList<>();
    SortedMap<String, String> files =
        new TreeMap<>(backup == null ? ofCluster(unreadable) : ofBackup(backup));
    files.remove(SourceRecord.NAMESPACE);
    RuleFiles.write(directory, files).forEach(file -> console.say(file.toString()));
    for (String namespace : unreadable) {
      console.say(
          "not done: the cluster can't read its stored rules of namespace "
              + namespace
              + ". To see their text, make a backup and export --from it");
    }
    if (files.isEmpty() && unreadable.isEmpty()) {
      console.say("there are no rules to export");
    }
    return unreadable.isEmpty() ? ExitCode.OK : ExitCode.NOT_DONE;
  }

  private SortedMap<String, String> ofCluster(List<String> unreadable)
      throws IOException, InterruptedException {
    SortedMap<String, String> files = new TreeMap<>();
    ClusterRules.present(cluster.client())
        .forEach((namespace, groups) -> {
          if (RuleNamespaces.isUnreadable(groups)) {
            unreadable.add(namespace);
          } else {
            files.put(namespace, RuleFile.write(groups));
          }
        });
    return files;
  }

  private SortedMap<String, String> ofBackup(String from) throws IOException {
    BackupCatalog catalog;
    try (BackupPlace place = buckets.open(from)) {
      catalog = place.catalog();
    }
    if (!(catalog instanceof BackupCatalog.One one)) {
      throw cluster.usage("--from: " + from + " is not a backup: it has no raft-tsdb.json");
    }
    BackupState state = one.description().state();
    if (state == null) {
      throw cluster.usage("--from: " + from + " is from an earlier release, which saved no rules");
    }
    String tenant = cluster.tenant().orElse("");
    if (!state.tenantRules().isEmpty() && !state.tenantRules().containsKey(tenant)) {
      console.say(
          "note: with --tenant, the backup has the rules of "
              + String.join(", ", state.tenantRules().keySet()));
    }
    return tenant.isEmpty()
        ? state.rules()
        : state.tenantRules().getOrDefault(tenant, new TreeMap<>());
  }
}
