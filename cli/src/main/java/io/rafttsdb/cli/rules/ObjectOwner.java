package io.rafttsdb.cli.rules;

import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.ClusterSettings;
import io.rafttsdb.node.rules.file.RuleFile.Document.Form;
import io.rafttsdb.node.rules.file.RuleFiles;
import io.rafttsdb.node.rules.file.RuleFiles.Found;
import io.rafttsdb.storage.api.Settings;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import picocli.CommandLine.Option;

/**
 * Any team may write PrometheusRule objects, and the operator's rules read all tenants' series. So
 * with tenants, the user must say whose rules such objects become.
 */
final class ObjectOwner {

  private static final String OPTION = "--operator-rules";

  @Option(
      names = OPTION,
      description =
          "In a cluster with tenants, let PrometheusRule objects become the operator's rules, which read all tenants' series.")
  private boolean isOperator;

  /** Throws if nobody is named who must be, once the cluster has the {@code coming} settings. */
  void check(ClusterOptions cluster, SortedMap<String, Found> found, Map<String, String> coming)
      throws IOException, InterruptedException {
    if (isOperator) {
      cluster.refuseTenant(OPTION);
    }
    Optional<Found> object = RuleFiles.firstOf(Form.PROMETHEUS_RULE, found);
    if (object.isEmpty() || isOperator || cluster.tenant().isPresent()) {
      return;
    }
    if (hasTenants(coming)
        || ClusterSettings.ifReadable(cluster.client()).map(ObjectOwner::hasTenants).orElse(true)) {
      throw cluster.usage(
          object.get().place()
              + ": with tenants, a PrometheusRule object needs --tenant NAME, or "
              + OPTION
              + " to become the operator's rules, which read all tenants' series");
    }
  }

  private static boolean hasTenants(Map<String, String> settings) {
    return !settings.getOrDefault(Settings.TENANT_LABEL.name(), "").isEmpty();
  }
}
