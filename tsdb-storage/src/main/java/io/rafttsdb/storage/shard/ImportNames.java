package io.rafttsdb.storage.shard;

import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Ulid;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;

/**
 * Names for the pieces of an imported block, by which a repeated import can tell that they are all
 * still there without reading the block (docs/format/routing.md).
 *
 * <p>The first half of a name is new every time, so no name is used twice. The second half is a
 * hash of what was imported, of the piece's place, and of the number of the shard's last delete.
 * After any delete no earlier name matches, and the import compares the samples instead.
 *
 * @param part identifies the samples that a block has for one shard
 */
public record ImportNames(Ulid part, Manifest manifest) {

  /** The name of a piece, counted from 0, if the pieces together have all samples of the part. */
  public Ulid of(Ulid fresh, int piece, boolean isLast) {
    return new Ulid(fresh.high(), hash(piece, isLast));
  }

  private long hash(int piece, boolean isLast) {
    ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES + Integer.BYTES + 1);
    bytes.putLong(manifest.lastDelete()).putInt(piece).put((byte) (isLast ? 1 : 0));
    return part.derived(bytes.array()).low();
  }

  /** Whether every piece is a block or was merged into one, and none of those blocks is missing. */
  public boolean areAllThere(Collection<Ulid> missingBlocks) {
    Set<Long> there = new HashSet<>();
    Set<Long> unreadable = new HashSet<>();
    for (ManifestPart block : manifest.parts()) {
      Set<Long> hashes = missingBlocks.contains(block.ulid()) ? unreadable : there;
      block.sources().forEach(source -> hashes.add(source.low()));
    }
    there.removeAll(unreadable);
    int piece = 0;
    while (!there.contains(hash(piece, true))) {
      if (!there.contains(hash(piece++, false))) {
        return false;
      }
    }
    return true;
  }
}
