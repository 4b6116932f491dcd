package io.rafttsdb.cli.backup;

import io.rafttsdb.node.backup.ThanosMeta;
import io.rafttsdb.storage.api.BlockLabels;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** How the user wants labels changed; see {@link BlockLabels}. */
record LabelOptions(
    Map<String, String> external, Map<String, String> extra, @Nullable String tenantLabel) {

  boolean isEmpty() {
    return external.isEmpty() && extra.isEmpty() && tenantLabel == null;
  }

  /** Judges by name, since a snapshot or a deduplicated block does not have the label. */
  boolean removesReplicaLabel(String ofCluster) {
    return removes(ofCluster)
        || extra.keySet().stream().anyMatch(name -> removes(name) && name.contains("replica"));
  }

  boolean removes(String label) {
    return "".equals(extra.get(label));
  }

  /**
   * A block's own external labels win over the user's. The tenant's label overwrites, since a
   * series must not choose its tenant.
   */
  BlockLabels of(ThanosMeta block, String tenant) {
    Map<String, String> added = new TreeMap<>(external);
    added.putAll(block.labels());
    Map<String, String> set = new TreeMap<>(extra);
    if (tenantLabel != null) {
      set.put(tenantLabel, tenant);
    }
    return BlockLabels.of(added, set);
  }
}
