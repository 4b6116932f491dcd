package io.rafttsdb.storage.manifest;

import io.rafttsdb.storage.manifest.Manifest.BlockDelete;
import io.rafttsdb.storage.manifest.Manifest.ManifestChange;
import io.rafttsdb.storage.manifest.Manifest.ManifestChange.Accepted;
import io.rafttsdb.storage.manifest.Manifest.ManifestChange.Refused;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A step of the cluster's retention, as one shard takes it. Blocks that end in time are dropped.
 * Those that reach further get a delete, as from a filter of all series; so what arrives later is
 * not affected, however old it is.
 *
 * @param upToMs samples before this are deleted. It is the time of the step, unless that could cost
 *     samples which were imported after other shards took it
 */
public record RetentionStep(Beginning.Step step, long upToMs) {
  public RetentionStep {
    if (upToMs > step.upToMs()) {
      throw new IllegalArgumentException("the time " + upToMs + " is after that of " + step);
    }
  }

  /** The limits on deletes don't apply: disk space may be what they wait for. */
  public ManifestChange applyTo(Manifest manifest) {
    if (manifest.beginning().has(step)) {
      return new Refused("the shard has taken this step");
    }
    Manifest rest =
        manifest.without(
            manifest.parts().stream()
                .filter(part -> part.isBuilt() && part.endMs() <= upToMs)
                .map(ManifestPart::ulid)
                .collect(Collectors.toSet()));
    List<BlockDelete> deletes = new ArrayList<>(rest.deletes());
    long number = rest.lastDelete();
    if (rest.hasPartBefore(upToMs)) {
      number++;
      deletes.add(
          new BlockDelete(number, List.of(), Long.MIN_VALUE, upToMs - 1, BlockDelete.Cause.FILTER));
    }
    return new Accepted(
        new Manifest(
            rest.parts(),
            rest.compactions(),
            deletes,
            number,
            rest.marks(),
            rest.piece(),
            rest.beginning().after(step, upToMs)));
  }
}
