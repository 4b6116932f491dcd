package io.rafttsdb.cli.rules;

import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.ClusterRules;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.node.config.ConfigError;
import io.rafttsdb.node.rules.file.RuleChange;
import io.rafttsdb.node.rules.file.RuleFile;
import io.rafttsdb.node.rules.file.RuleFiles;
import io.rafttsdb.node.rules.file.RuleGroup;
import java.io.IOException;
import java.net.http.HttpRequest.BodyPublishers;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The base of load, diff and sync, which compare the cluster's rules with files. */
abstract class RuleFilesCommand implements Callable<Integer>, ClusterOptions.ActsAsTenant {

  private static final String FILES =
      "Prometheus rule files, or directories of .yml and .yaml files. Each file is a"
          + " namespace, named after the file without its extension.";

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
    RulesCommand.print(cluster, changes, json);
    return ExitCode.OK;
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
}
