package io.rafttsdb.cli;

import io.rafttsdb.node.rules.RuleGroup;
import io.rafttsdb.node.rules.RuleNamespaces;
import java.io.IOException;
import java.util.List;
import java.util.SortedMap;

/** The rules that a cluster has loaded. */
final class ClusterRules {

  static final String PATH = "/config/v1/rules";

  private ClusterRules() {}

  static SortedMap<String, List<RuleGroup>> present(ClusterOptions cluster)
      throws IOException, InterruptedException {
    return RuleNamespaces.parse(cluster.get(PATH));
  }

  static String path(String namespace) {
    return PATH + "/" + ClusterOptions.escaped(namespace);
  }
}
