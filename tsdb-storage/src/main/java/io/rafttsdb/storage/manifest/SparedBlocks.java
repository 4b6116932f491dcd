package io.rafttsdb.storage.manifest;

import io.rafttsdb.storage.manifest.Manifest.ManifestChange;
import io.rafttsdb.storage.model.Ulid;
import java.util.List;
import java.util.Set;

/**
 * Blocks in which the leader found nothing that their pending deletes match. Those deletes are
 * retired from them without a rewrite.
 *
 * @param lastDelete the number of the newest delete when the leader looked
 */
public record SparedBlocks(long lastDelete, List<Ulid> blocks) {

  public SparedBlocks {
    blocks = List.copyOf(blocks);
  }

  /**
   * Whether a part has deletes that could be retired. An order keeps those that it began with, and
   * an inherited block needs a name of its own in any case.
   */
  public static boolean isCandidate(Manifest manifest, ManifestPart part) {
    List<Manifest.BlockDelete> pending = manifest.deletesOf(part);
    return part.isBuilt()
        && !pending.isEmpty()
        && pending.stream().noneMatch(Manifest.BlockDelete::isBySplit)
        && !manifest.isSource(part.ulid());
  }

  public ManifestChange applyTo(Manifest manifest) {
    if (lastDelete > manifest.lastDelete()) {
      return new ManifestChange.Refused("there is no delete " + lastDelete);
    }
    Set<Ulid> named = Set.copyOf(blocks);
    List<ManifestPart> parts =
        manifest.parts().stream()
            .map(part ->
                named.contains(part.ulid()) && isCandidate(manifest, part)
                    ? part.withBakedDelete(Math.max(part.bakedDelete(), lastDelete))
                    : part)
            .toList();
    return manifest.with(parts, manifest.compactions());
  }
}
