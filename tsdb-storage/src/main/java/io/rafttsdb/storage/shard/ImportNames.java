package io.rafttsdb.storage.shard;

import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Ulid;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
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
 * @param isReplaceable whether writes could still reach its range when the import began. In-order
 *     ones win over it, and so do late ones that are cut during the import. After a merge, the
 *     manifest no longer shows which sources were theirs
 */
public record ImportNames(Ulid part, Manifest manifest, boolean isReplaceable) {

  /** The name of a piece, counted from 0, if the pieces together have all samples of the part. */
  public Ulid of(Ulid fresh, int piece, boolean isLast) {
    return new Ulid(fresh.high(), hash(piece, isLast));
  }

  private long hash(int piece, boolean isLast) {
    ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES + Integer.BYTES + 1);
    int flags = (isLast ? 1 : 0) | (isReplaceable ? 2 : 0);
    bytes.putLong(manifest.lastDelete()).putInt(piece).put((byte) flags);
    return part.derived(bytes.array()).low();
  }

  /**
   * The blocks that the pieces are or were merged into. Empty if a piece is in none, or if one of
   * those blocks is missing or may be hidden by, or merged with, samples that the import has not
   * compared.
   *
   * @param headMinMs with {@code headMaxMs}, the range of the Head's in-order samples, inclusive
   */
  public List<ManifestPart> servingBlocks(
      Collection<Ulid> missingBlocks, long headMinMs, long headMaxMs) {
    Set<Long> there = new HashSet<>();
    manifest.parts().forEach(block -> block.sources().forEach(source -> there.add(source.low())));
    Set<Long> pieces = new HashSet<>();
    int piece = 0;
    for (; !there.contains(hash(piece, true)); piece++) {
      if (!there.contains(hash(piece, false))) {
        return List.of();
      }
      pieces.add(hash(piece, false));
    }
    pieces.add(hash(piece, true));
    List<ManifestPart> parts = manifest.parts();
    List<ManifestPart> serving = new ArrayList<>();
    for (int rank = 0; rank < parts.size(); rank++) {
      ManifestPart block = parts.get(rank);
      if (block.sources().stream().noneMatch(source -> pieces.contains(source.low()))) {
        continue;
      }
      if (missingBlocks.contains(block.ulid())
          || (isReplaceable && hasOtherSources(block, pieces))
          || Math.max(block.minMs(), headMinMs) <= Math.min(block.endMs() - 1, headMaxMs)
          || parts.subList(0, rank).stream().anyMatch(before -> mayHide(before, block))) {
        return List.of();
      }
      serving.add(block);
    }
    return serving;
  }

  private static boolean hasOtherSources(ManifestPart block, Set<Long> pieces) {
    return block.sources().stream().anyMatch(source -> !pieces.contains(source.low()));
  }

  /** Only an in-order cut is put before older parts; a late one may have overtaken the import. */
  private boolean mayHide(ManifestPart before, ManifestPart block) {
    return before.origin() != ManifestPart.Origin.IMPORT
        && (isReplaceable || before.origin() != ManifestPart.Origin.OUT_OF_ORDER)
        && before.overlaps(block.minMs(), block.endMs());
  }
}
