package io.rafttsdb.node.cluster.messages;

import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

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

  static HeldBlocks read(byte[] answer) throws IOException {
    record Form(@Nullable List<BlocksReport.Part> blocks) {}
    List<BlocksReport.Part> described = JsonRecords.read(answer, Form.class).blocks();
    if (described == null) {
      return JsonRecords.read(answer, HeldBlocks.class);
    }
    List<BlocksReport.Part> built =
        described.stream().filter(each -> each.checksum() != null).toList();
    return new HeldBlocks(
        built.stream().map(each -> each.ulid().toString()).toList(),
        built.stream().filter(each -> !each.here()).map(each -> each.ulid().toString()).toList());
  }
}
