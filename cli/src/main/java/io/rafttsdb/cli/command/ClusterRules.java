package io.rafttsdb.cli.command;

import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.rules.state.RuleNamespaces;
import java.io.IOException;
import java.util.List;
import java.util.SortedMap;

/** The rules that a cluster has loaded. */
public final class ClusterRules {

  public static final String PATH = "/config/v1/rules";

  private ClusterRules() {}

  public static SortedMap<String, List<RuleGroup>> present(ClusterOptions cluster)
      throws IOException, InterruptedException {
    return RuleNamespaces.parse(cluster.get(PATH));
  }

  public static String path(String namespace) {
    return PATH + "/" + ClusterOptions.escaped(namespace);
  }
}
