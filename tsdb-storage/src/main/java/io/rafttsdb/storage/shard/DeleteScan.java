package io.rafttsdb.storage.shard;

import io.rafttsdb.storage.block.Block.Lease;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.manifest.SparedBlocks;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.part.Blocks;
import io.rafttsdb.storage.shard.part.PartDeletes;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Searches this node's blocks for those that their pending deletes do not match. Not thread-safe.
 */
public final class DeleteScan {

  private static final Logger LOG = LoggerFactory.getLogger(DeleteScan.class);

  private final Blocks blocks;

  /** These keep their deletes until they are rewritten, so they are searched only once. */
  private final Set<Ulid> matched = new HashSet<>();

  public DeleteScan(Blocks blocks) {
    this.blocks = blocks;
  }

  public Optional<SparedBlocks> due(Manifest manifest) {
    List<ManifestPart> candidates =
        manifest.parts().stream().filter(part -> SparedBlocks.isCandidate(manifest, part)).toList();
    matched.retainAll(candidates.stream().map(ManifestPart::ulid).collect(Collectors.toSet()));
    List<Ulid> spared =
        candidates.stream()
            .filter(part -> !mayMatch(part.ulid(), new PartDeletes(manifest.deletesOf(part))))
            .limit(ExpiryScan.UNAFFECTED_MAX)
            .map(ManifestPart::ulid)
            .toList();
    return spared.isEmpty()
        ? Optional.empty()
        : Optional.of(new SparedBlocks(manifest.lastDelete(), spared));
  }

  /** True in case of doubt, which costs only a rewrite. */
  private boolean mayMatch(Ulid ulid, PartDeletes deletes) {
    Optional<Lease> acquired = matched.contains(ulid) ? Optional.empty() : blocks.acquire(ulid);
    if (acquired.isEmpty()) {
      return true;
    }
    try (Lease lease = acquired.get()) {
      if (!deletes.hidesAnything(lease.block())) {
        return false;
      }
    } catch (IOException e) {
      LOG.warn("failed to search block {} for deleted series", ulid, e);
    }
    matched.add(ulid);
    return true;
  }
}
