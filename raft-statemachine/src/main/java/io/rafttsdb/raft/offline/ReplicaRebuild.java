package io.rafttsdb.raft.offline;

import io.rafttsdb.raft.ReplicaConfig;
import io.rafttsdb.storage.LogPosition;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.Settings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Builds the only replica of a new group from a stopped replica of a lost one, in a cluster that
 * lives on. As in {@link ReplicaRecovery}, every entry in the log counts as committed.
 *
 * @param oldDirectory only read; missing if no replica has survived
 * @param settings with {@code clusterVersion} and {@code piece}, for a shard of which no state is
 *     left
 */
public record ReplicaRebuild(
    int oldShard,
    Path oldDirectory,
    Piece piece,
    Settings settings,
    int clusterVersion,
    boolean acceptsLoss) {

  /** The last entry of a stopped replica. Reads its whole log. */
  public static LogPosition lastEntry(Path directory, UUID clusterId, int shard)
      throws IOException {
    return OfflineReplica.of(directory, ReplicaConfig.groupId(clusterId, shard)).end();
  }

  /**
   * Fills the successor's directory, which must not exist. The caller deletes it after a failure.
   *
   * @throws IOException also if data is missing and the loss is not accepted; it lists the losses
   */
  public DamageReport write(ReplicaConfig successor, Consumer<String> progress) throws IOException {
    OfflineReplica old =
        OfflineReplica.of(oldDirectory, ReplicaConfig.groupId(successor.clusterId(), oldShard));
    try (SalvagedShard salvaged = SalvagedShard.salvage(old, successor.directory(), progress)) {
      salvaged.expectState();
      salvaged.unseal();
      salvaged.keepBlocks();
      if (salvaged.hasLosses() && !acceptsLoss) {
        throw new IOException(
            "the replica has missing or damaged data. Choose another with --from, or keep what is"
                + " intact with --accept-loss.\n"
                + String.join("\n", salvaged.report().lines()));
      }
      Shard shard = salvaged.storage.shard();
      if (shard.settings() == null) {
        salvaged.restorePiece(piece);
        salvaged.raiseVersion(clusterVersion);
        boolean _ = shard.configure(settings);
        shard.publish(shard.publishedIndex() + 1);
      }
      salvaged.writeReplica(
          successor.directory(),
          ReplicaConfig.groupId(successor.clusterId(), successor.shard()),
          successor.self());
      return salvaged.report();
    }
  }
}
