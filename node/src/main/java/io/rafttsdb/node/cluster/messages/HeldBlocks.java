package io.rafttsdb.node.cluster.messages;

import io.rafttsdb.node.text.JsonObject;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.util.ArrayList;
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

  /** Earlier releases ignore {@code brief}, and describe each block. */
  static final String TARGET = PeerPaths.BLOCKS + "?brief=true&relayed=true";

  /** Such a description of some 80,000 blocks. */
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

  public JsonObject toJson() {
    return new JsonObject().with("built", built).with("missing", missing);
  }

  static HeldBlocks read(JsonObject json) throws IOException {
    if (json.has("built")) {
      return new HeldBlocks(json.texts("built"), json.texts("missing"));
    }
    List<String> built = new ArrayList<>();
    List<String> missing = new ArrayList<>();
    for (JsonObject block : json.list("blocks", each -> each)) {
      if (block.has("checksum")) {
        built.add(block.text("ulid"));
        if (!block.bool("here")) {
          missing.add(block.text("ulid"));
        }
      }
    }
    return new HeldBlocks(built, missing);
  }
}
