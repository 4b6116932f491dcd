package io.rafttsdb.node.cluster.messages;

import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Ulid;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * A replica's blocks, by ULID.
 *
 * @param built those of its manifest
 * @param missing those of them that it can neither read nor rebuild
 */
public record HeldBlocks(List<String> built, List<String> missing) {

  /** Enough for the names of a million blocks. */
  static final int ANSWER_BYTES_MAX = 32 << 20;

  public static HeldBlocks of(ShardReplica replica) {
    return new HeldBlocks(
        builtIn(replica), replica.files().missingBlocks().stream().map(Ulid::toString).toList());
  }

  public static List<String> builtIn(ShardReplica replica) {
    return replica.storage().manifest().parts().stream()
        .filter(ManifestPart::isBuilt)
        .map(part -> part.ulid().toString())
        .toList();
  }

  public Set<String> held() {
    Set<String> held = new HashSet<>(built);
    missing.forEach(held::remove);
    return held;
  }
}
