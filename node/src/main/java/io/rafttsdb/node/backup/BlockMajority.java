package io.rafttsdb.node.backup;

import io.rafttsdb.node.backup.BackupFailure.Kind;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Objects;

/**
 * Checks that a majority of a shard's present voters has blocks that this node can read. The
 * manifest does not prove it: after a repair, or an import that failed after its commit, this node
 * may have the only copy.
 */
record BlockMajority(PeerClient peers, ShardImport.Stager stager) {

  /** False if in doubt. No node reads or copies a block for this. */
  boolean has(HeldShard shard, List<ManifestPart> blocks) throws InterruptedException {
    try {
      for (ManifestPart block : blocks) {
        BlockStaging.of(shard, block.ulid(), node -> requireOn(node, shard.replica(), block.ulid()))
            .awaitMajority();
      }
      return true;
    } catch (BackupFailure e) {
      return false;
    }
  }

  /** The files alone may be a snapshot's links to a block that was quarantined. */
  private void requireOn(Member node, ShardReplica replica, Ulid block)
      throws IOException, InterruptedException {
    if (replica.on(node).blockFiles(block).isEmpty()
        || LostBlocks.isReportedMissing(peers, node, replica, block)) {
      throw new IOException(node.name() + " lacks block " + block);
    }
  }

  /** Has the voters fetch the blocks that no majority has, which may take hours. */
  void ensure(HeldShard shard, List<ManifestPart> blocks)
      throws BackupFailure, IOException, InterruptedException {
    for (ManifestPart block : blocks) {
      try {
        if (!has(shard, List.of(block))) {
          copy(shard, block);
        }
      } catch (BackupFailure e) {
        shard.catchUp();
        Manifest manifest = shard.replica().storage().manifest();
        if (shard.isSealed()) {
          throw BackupFailure.beingSplit(shard.number());
        }
        if (manifest.part(block.ulid()).isEmpty()) {
          ensure(shard, successors(manifest, block));
        } else if (!has(shard, List.of(block))) { // a voter's own download may have been faster
          // If this copy is damaged too, it is quarantined, so that a retry does not rely on it.
          shard.replica().files().searchBlock(block.ulid());
          throw e;
        }
      }
    }
    requireHere(shard, blocks);
  }

  /** This node has counted towards the majority. */
  private static void requireHere(HeldShard shard, List<ManifestPart> blocks) throws BackupFailure {
    List<Ulid> missing = shard.replica().files().missingBlocks();
    for (ManifestPart block : blocks) {
      if (missing.contains(block.ulid())) {
        throw new BackupFailure(
            Kind.NOT_NOW, "this node has yet to fetch block " + block.ulid() + "; try again later");
      }
    }
  }

  private void copy(HeldShard shard, ManifestPart part) throws BackupFailure, InterruptedException {
    BackupBlock block =
        new BackupBlock(
            part.ulid(),
            part.minMs(),
            part.endMs(),
            Objects.requireNonNull(part.facts()),
            part.encoding());
    BlockStaging.of(shard, block.ulid(), node -> stager.stage(node, shard.replica(), block))
        .awaitMajority();
  }

  /** What compaction has made of a block; nothing if retention has dropped it. */
  private static List<ManifestPart> successors(Manifest manifest, ManifestPart gone) {
    return manifest.parts().stream()
        .filter(part -> part.overlaps(gone.minMs(), gone.endMs()))
        .filter(part -> !Collections.disjoint(part.sources(), gone.sources()))
        .toList();
  }
}
