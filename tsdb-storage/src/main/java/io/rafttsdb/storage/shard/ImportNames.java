package io.rafttsdb.storage.shard;

import io.rafttsdb.storage.manifest.ImportConfirmation;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Ulid;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;

/**
 * Names for the pieces of an imported block, by which a repeated import can tell that they are all
 * still there without reading the block (docs/format/routing.md).
 *
 * <p>The first half of a name is new every time, so no name is used twice. The second half is a
 * hash of what was imported, of the piece's place, and of the number of the shard's last delete.
 * After any delete no earlier name matches, and the import compares the samples instead.
 *
 * <p>Names are given before the pieces enter the manifest, and other values may arrive in between.
 * So they count only with an {@link ImportConfirmation}.
 *
 * @param part identifies the samples that a block has for one shard
 * @param isReplaceable whether in-order samples, which win over it, could still reach its range
 *     when the import began. After a merge, the manifest no longer shows which sources were theirs
 */
public record ImportNames(Ulid part, Manifest manifest, boolean isReplaceable) {

  /** Keeps 0.4.0, which would not wait for a confirmation, from recognizing the names. */
  private static final int NEEDS_CONFIRMATION = 4;

  /** Twelve of the 16 bits after a name's time. The others stay random. */
  private static final long MARK = 0xfff0;

  /** Marks a name as that of an import, which then shows among the sources of a merge. */
  public static Ulid marked(Ulid fresh) {
    return new Ulid(fresh.high() | MARK, fresh.low());
  }

  /** True also for one in 4,096 other names, whose blocks are then compared without need. */
  static boolean isMarked(Ulid name) {
    return (name.high() & MARK) == MARK;
  }

  /** The name of a piece, counted from 0, if the pieces together have all samples of the part. */
  public Ulid of(Ulid fresh, int piece, boolean isLast) {
    return new Ulid(fresh.high(), hash(piece, isLast));
  }

  private long hash(int piece, boolean isLast) {
    ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES + Integer.BYTES + 1);
    int flags = (isLast ? 1 : 0) | (isReplaceable ? 2 : 0) | NEEDS_CONFIRMATION;
    bytes.putLong(manifest.lastDelete()).putInt(piece).put((byte) flags);
    return part.derived(bytes.array()).low();
  }

  /** The names of all pieces, the last one last. Empty if one of them is in no block. */
  private List<Ulid> pieces() {
    Map<Long, Ulid> there = new HashMap<>();
    // Of two imports of one block at the same time, always the same one is taken.
    manifest.parts().stream()
        .flatMap(block -> block.sources().stream())
        .forEach(source ->
            there.merge(source.low(), source, BinaryOperator.minBy(Comparator.naturalOrder())));
    List<Ulid> pieces = new ArrayList<>();
    while (true) {
      Ulid last = there.get(hash(pieces.size(), true));
      Ulid next = last != null ? last : there.get(hash(pieces.size(), false));
      if (next == null) {
        return List.of();
      }
      pieces.add(next);
      if (last != null) {
        return List.copyOf(pieces);
      }
    }
  }

  /** The last piece, if all have entered the manifest and their import is not confirmed. */
  public Optional<Ulid> unconfirmed() {
    List<Ulid> pieces = pieces();
    return pieces.isEmpty() || isConfirmed(pieces)
        ? Optional.empty()
        : Optional.of(pieces.getLast());
  }

  private boolean isConfirmed(List<Ulid> pieces) {
    return manifest.isTaken(ImportConfirmation.of(pieces.getLast()));
  }

  /**
   * The blocks that the pieces are or were merged into. Empty if a piece is in none, if the import
   * is not confirmed, or if one of those blocks is missing or may be hidden by, or merged with,
   * samples that came later.
   *
   * @param headMinMs with {@code headMaxMs}, the range of the Head's in-order samples, inclusive
   */
  public List<ManifestPart> servingBlocks(
      Collection<Ulid> missingBlocks, long headMinMs, long headMaxMs) {
    List<Ulid> names = pieces();
    if (names.isEmpty() || !isConfirmed(names)) {
      return List.of();
    }
    Set<Ulid> own = new HashSet<>(names);
    own.add(ImportConfirmation.of(names.getLast()));
    List<ManifestPart> parts = manifest.parts();
    List<ManifestPart> serving = new ArrayList<>();
    for (int rank = 0; rank < parts.size(); rank++) {
      ManifestPart block = parts.get(rank);
      if (block.sources().stream().noneMatch(own::contains)) {
        continue;
      }
      boolean mayBeHidden =
          isReplaceable
              && (!own.containsAll(block.sources())
                  || Math.max(block.minMs(), headMinMs) <= Math.min(block.endMs() - 1, headMaxMs)
                  || parts.subList(0, rank).stream().anyMatch(before -> mayHide(before, block)));
      if (mayBeHidden || missingBlocks.contains(block.ulid())) {
        return List.of();
      }
      serving.add(block);
    }
    return List.copyOf(serving);
  }

  /** Only an in-order cut is put before older parts, and it may have been merged since. */
  private static boolean mayHide(ManifestPart before, ManifestPart block) {
    return before.origin() != ManifestPart.Origin.IMPORT
        && !before.isLate()
        && before.overlaps(block.minMs(), block.endMs());
  }
}
