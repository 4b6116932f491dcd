package io.rafttsdb.cli.backup;

import io.rafttsdb.storage.model.Labels;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Decides which labels tell the servers of an HA pair apart. An import stores the samples of one,
 * and fills its gaps from the other.
 *
 * @param known the cluster's ha_replica_label, and those that the user has named as such
 * @param removed the labels that the user removes
 */
record ReplicaLabels(Set<String> known, Set<String> removed) {

  private static final String WORD = "replica";

  /** Not Kubernetes's replicaset. */
  private static final Pattern USUAL_NAME = Pattern.compile("(.*[_.])?" + WORD + "([_.].*)?");

  /** A guess, which is good enough to stop or warn, but never to drop a sample. */
  static boolean looksLikeOne(String name) {
    return USUAL_NAME.matcher(name).matches();
  }

  /** Blocks that differ only in such external labels are of replicas. */
  boolean marksServer(String name) {
    return known.contains(name) || removed.contains(name);
  }

  /** Series that differ only in these labels are of replicas, as they are in a write. */
  Labels withoutKnown(Labels series) {
    return known.stream().anyMatch(series::has) ? series.drop(known) : series;
  }

  /**
   * Whether the user says that the blocks are of a pair. A snapshot or a deduplicated block does
   * not have the label, so only the name tells.
   */
  boolean areRemoved() {
    return removed.stream().anyMatch(name -> known.contains(name) || name.contains(WORD));
  }
}
