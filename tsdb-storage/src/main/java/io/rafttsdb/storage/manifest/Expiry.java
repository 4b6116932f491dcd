package io.rafttsdb.storage.manifest;

import io.rafttsdb.storage.api.RetentionFilter;
import io.rafttsdb.storage.manifest.Manifest.BlockDelete;
import io.rafttsdb.storage.manifest.Manifest.ManifestChange;
import io.rafttsdb.storage.manifest.Manifest.ManifestChange.Refused;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.Ulid;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * One step of a retention filter: deletes its series in [fromMs, upToMs), and moves its {@link
 * FilterMark} from the one time to the other.
 *
 * @param unaffected blocks in which the leader found nothing to delete, so that they need not be
 *     rewritten. Apply reads no block; it takes all others as affected, including any that arrived
 *     after the leader looked
 */
public record Expiry(RetentionFilter filter, long fromMs, long upToMs, List<Ulid> unaffected) {

  public Expiry {
    unaffected = List.copyOf(unaffected);
    if (fromMs >= upToMs) {
      throw new IllegalArgumentException("empty range [" + fromMs + ", " + upToMs + ")");
    }
  }

  /** The manifest after this step, given the filters that the shard has now. */
  public ManifestChange applyTo(Manifest manifest, List<RetentionFilter> filters) {
    if (!filters.contains(filter)) {
      return new Refused("the filter has been changed or removed");
    }
    // The instance of the settings, so that all its deletes share the compiled expressions.
    List<Matcher> matchers = filters.get(filters.indexOf(filter)).matchers();
    if (manifest.markMs(matchers) != fromMs) {
      return new Refused("the filter's mark has moved");
    }
    if (upToMs > filter.keptFromMs(manifest.newestBlockEndMs())) {
      return new Refused("some of these samples are younger than the filter's age");
    }
    if (manifest.deletes().size() >= Manifest.DELETES_MAX) {
      return new Refused(Manifest.DELETES_MAX + " deletes are still waiting for compaction");
    }
    List<FilterMark> marks = new ArrayList<>(manifest.marks());
    marks.removeIf(mark -> mark.matchers().equals(matchers));
    marks.add(new FilterMark(matchers, upToMs));
    return DeleteLimits.enforce(withDelete(manifest, matchers).withMarks(marks));
  }

  /** Adds a delete that spans only the affected parts, or none if there are no such parts. */
  private Manifest withDelete(Manifest manifest, List<Matcher> matchers) {
    Set<Ulid> skipped = Set.copyOf(unaffected);
    long number = manifest.lastDelete() + 1;
    long minMs = upToMs;
    long endMs = fromMs;
    List<ManifestPart> parts = new ArrayList<>();
    for (ManifestPart part : manifest.parts()) {
      boolean isSkipped = part.isBuilt() && skipped.contains(part.ulid());
      if (!isSkipped && part.overlaps(fromMs, upToMs)) {
        minMs = Math.min(minMs, Math.max(fromMs, part.minMs()));
        endMs = Math.max(endMs, Math.min(upToMs, part.endMs()));
      }
      // Raising the number of a part with pending deletes would undo them.
      parts.add(
          isSkipped && manifest.deletesOf(part).isEmpty() ? part.withBakedDelete(number) : part);
    }
    List<BlockDelete> deletes = new ArrayList<>(manifest.deletes());
    if (minMs < endMs) {
      deletes.add(new BlockDelete(number, matchers, minMs, endMs - 1, BlockDelete.Cause.FILTER));
    }
    return new Manifest(
        parts,
        manifest.compactions(),
        deletes,
        number,
        manifest.marks(),
        manifest.piece(),
        manifest.beginning());
  }
}
