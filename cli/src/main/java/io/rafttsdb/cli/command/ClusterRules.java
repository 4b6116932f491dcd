package io.rafttsdb.cli.command;

import io.rafttsdb.node.rules.file.RuleChange;
import io.rafttsdb.node.rules.file.RuleFile;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.rules.state.RuleNamespaces;
import java.io.IOException;
import java.net.http.HttpRequest.BodyPublishers;
import java.util.List;
import java.util.SortedMap;

/** The rules that a cluster has loaded. */
public final class ClusterRules {

  public static final String PATH = "/config/v1/rules";

  private ClusterRules() {}

  public static SortedMap<String, List<RuleGroup>> present(ClusterClient cluster)
      throws IOException, InterruptedException {
    return RuleNamespaces.parse(cluster.get(PATH));
  }

  /** Sends a request that changes a namespace. */
  @FunctionalInterface
  public interface Sending {
    void send(String namespace, ClusterClient.Request request)
        throws IOException, InterruptedException;
  }

  /**
   * Makes each namespace with a change as it is wanted, at once. The uploads come first, so that a
   * group that has moved keeps its alerts.
   */
  public static void change(
      ClusterClient cluster,
      List<RuleChange> changes,
      SortedMap<String, List<RuleGroup>> wanted,
      Sending sending)
      throws IOException, InterruptedException {
    List<String> namespaces = changes.stream().map(RuleChange::namespace).distinct().toList();
    for (String namespace : namespaces) {
      List<RuleGroup> groups = wanted.get(namespace);
      if (groups != null) {
        sending.send(
            namespace,
            cluster
                .request("PUT", path(namespace))
                .body(BodyPublishers.ofString(RuleFile.write(groups))));
      }
    }
    for (String namespace : namespaces) {
      if (!wanted.containsKey(namespace)) {
        sending.send(namespace, cluster.request("DELETE", path(namespace)));
      }
    }
  }

  public static String path(String namespace) {
    return PATH + "/" + ClusterClient.escaped(namespace);
  }
}
