package io.rafttsdb.cli.rules;

import static java.net.HttpURLConnection.HTTP_ACCEPTED;

import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.ClusterRules;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.command.SourceRecord;
import io.rafttsdb.node.config.ConfigError;
import io.rafttsdb.node.rules.file.RuleChange;
import io.rafttsdb.node.rules.file.RuleFiles;
import io.rafttsdb.node.rules.file.RuleFiles.Found;
import io.rafttsdb.node.rules.file.RuleGroup;
import java.io.IOException;
import java.util.List;
import java.util.Map;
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
          + " namespace, named after the file without its extension. A PrometheusRule object"
          + " is the namespace NAMESPACE.NAME.";

  @Parameters(paramLabel = "FILE", arity = "1..*", description = FILES)
  private List<String> files;

  @Option(names = "--json", description = "Print the changes as JSON.")
  private boolean json;

  @Mixin private ObjectOwner owner;

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  /** Whether namespaces without a file are kept. */
  boolean keepsOthers() {
    return false;
  }

  boolean changesCluster() {
    return true;
  }

  @Override
  public final Integer call() throws IOException, InterruptedException, ConfigError {
    SortedMap<String, Found> found = RuleFiles.find(files);
    SourceFiles.refuseRecords(found);
    SortedMap<String, List<RuleGroup>> wanted = RuleFiles.groups(found);
    SortedMap<String, List<RuleGroup>> present =
        new TreeMap<>(ClusterRules.present(cluster.client()));
    present.remove(SourceRecord.NAMESPACE);
    owner.check(cluster, found, Map.of());
    if (keepsOthers()) {
      present.keySet().retainAll(wanted.keySet());
    }
    List<RuleChange> changes = RuleChange.between(present, wanted);
    if (changesCluster()) {
      ClusterRules.change(
          cluster.client(), changes, wanted, (_, request) -> request.send().require(HTTP_ACCEPTED));
    }
    RulesCommand.print(console, changes, json);
    return ExitCode.OK;
  }
}
