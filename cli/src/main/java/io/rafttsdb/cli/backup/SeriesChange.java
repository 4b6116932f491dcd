package io.rafttsdb.cli.backup;

import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.api.TenantSettings;
import io.rafttsdb.storage.model.Labels;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The part of the {@link LabelRules} that depends on a series' own labels: replicas are joined, and
 * a label that is named like the tenant's is kept under another name. Few blocks need it, so those
 * are rewritten before they are sent.
 *
 * @param tenants the labels that the nodes will set to the tenant, with its name
 */
record SeriesChange(ReplicaLabels replicas, Map<String, String> tenants) {

  /** {@code block} is empty if no sample is left. */
  record Changed(Optional<Path> block, boolean hadReplicas) {}

  Labels on(Labels series) {
    Labels changed = replicas.withoutKnown(series);
    for (Map.Entry<String, String> tenant : tenants.entrySet()) {
      if (changed.has(tenant.getKey())) {
        changed = TenantSettings.withTenant(changed, tenant.getKey(), tenant.getValue());
      }
    }
    return changed;
  }

  /** The block itself if none of its series changes. */
  Changed on(Path block, Path work, Progress progress)
      throws ClusterOptions.Refused, InterruptedException {
    SortedSet<String> strings = new TreeSet<>();
    try {
      if (!replicas.known().isEmpty() || !tenants.isEmpty()) {
        ShardFiles.forEachSeries(block, series -> collect(series, strings));
      }
      if (strings.isEmpty()) {
        return new Changed(Optional.of(block), false);
      }
      progress.step("changing the labels of " + block.getFileName());
      boolean hadReplicas = !Collections.disjoint(strings, replicas.known());
      strings.addAll(tenants.values());
      return new Changed(ShardFiles.relabel(block, this::on, strings, work), hadReplicas);
    } catch (IOException e) {
      throw new ClusterOptions.Refused(
          "its labels can't be changed in " + work + " (--scratch): " + CommandErrors.text(e));
    }
  }

  /** Adds the names that a series gains or loses. */
  private void collect(Labels series, Set<String> names) {
    Labels changed = on(series);
    if (!changed.equals(series)) {
      replicas.known().stream().filter(series::has).forEach(names::add);
      changed.forEach((name, _) -> {
        if (!series.has(name)) {
          names.add(name);
        }
      });
    }
  }
}
