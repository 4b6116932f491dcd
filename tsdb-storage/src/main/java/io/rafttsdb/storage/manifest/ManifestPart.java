package io.rafttsdb.storage.manifest;

import io.rafttsdb.storage.manifest.Manifest.BlockDelete;
import io.rafttsdb.storage.model.Ulid;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A set of samples in [minMs, endMs) outside the Head: a block, or an immutable head that waits for
 * its block.
 *
 * @param level 1 for an immutable head or an imported block, one more than the highest source
 *     otherwise
 * @param sources the immutable heads and imported blocks that went into it, ascending; such a part
 *     names itself
 * @param bakedDelete deletes up to this number have no effect on it: they came before it, or were
 *     carried out when it was built
 * @param parents the direct sources of a compacted part, in order; otherwise empty. They stand in
 *     for it on a node that has not built it yet
 * @param facts of its block, or null while no majority has built it
 */
public record ManifestPart(
    Ulid ulid,
    Origin origin,
    long minMs,
    long endMs,
    int level,
    List<Ulid> sources,
    long bakedDelete,
    List<Parent> parents,
    @Nullable BlockFacts facts) {

  public enum Origin {
    /** Cut off the Head, in order. */
    HEAD,
    /** Cut off the Head, out of order. */
    OUT_OF_ORDER,
    COMPACTION,
    IMPORT
  }

  /** A part that was merged into another, and the deletes that the merge carried out on it. */
  public record Parent(Ulid ulid, List<BlockDelete> carriedOut) {
    public Parent {
      carriedOut = List.copyOf(carriedOut);
    }

    /** The deletes to read it with, where it stands in for a part that has these pending ones. */
    public List<BlockDelete> deletesWith(List<BlockDelete> pending) {
      return Stream.concat(carriedOut.stream(), pending.stream()).toList();
    }
  }

  public ManifestPart {
    sources = List.copyOf(sources);
    parents = List.copyOf(parents);
    if (minMs >= endMs) {
      throw new IllegalArgumentException(
          "part " + ulid + " with the empty range [" + minMs + ", " + endMs + ")");
    }
    if (level < 1 || sources.isEmpty() || bakedDelete < 0) {
      throw new IllegalArgumentException(
          String.format(
              Locale.ROOT,
              "part %s of level %s with %s sources and baked delete %s",
              ulid,
              level,
              sources.size(),
              bakedDelete));
    }
    boolean isMerged = origin == Origin.COMPACTION;
    boolean isWithoutWaiting = isMerged || origin == Origin.IMPORT;
    if (isMerged == parents.isEmpty() || (isWithoutWaiting && facts == null)) {
      throw new IllegalArgumentException(
          "part " + ulid + " of origin " + origin + " with " + parents.size() + " parents");
    }
  }

  public boolean isBuilt() {
    return facts != null;
  }

  /** Size of its block; 0 while no majority has built it. */
  public long sizeBytes() {
    return facts == null ? 0 : facts.sizeBytes();
  }

  public boolean overlaps(long fromMs, long toMs) {
    return minMs < toMs && fromMs < endMs;
  }

  ManifestPart withFacts(BlockFacts found) {
    return new ManifestPart(
        ulid, origin, minMs, endMs, level, sources, bakedDelete, parents, found);
  }
}
