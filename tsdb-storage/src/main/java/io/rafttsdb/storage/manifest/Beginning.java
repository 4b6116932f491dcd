package io.rafttsdb.storage.manifest;

import io.rafttsdb.storage.api.Settings;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * How far one of several shards has followed the cluster's retention. Shards take the same steps,
 * each by an entry in its own log. Two that have the same steps begin at the same time.
 *
 * @param steps those that no other covers, by ascending number and so by descending time. There are
 *     several only after samples from before a step were added, and have expired in turn
 * @param atMs the shard's history begins here or later. An import moves it back
 * @param heldFromMs from here on the shard may have samples of times that others have lost without
 *     it; {@link Long#MAX_VALUE} for none
 * @param lostUpToMs before this time, some shard may have lost samples without the others
 */
public record Beginning(List<Step> steps, long atMs, long heldFromMs, long lostUpToMs) {
  public static final Beginning NONE =
      new Beginning(List.of(), Long.MIN_VALUE, Long.MAX_VALUE, Long.MIN_VALUE);

  /**
   * The decision to delete all that is stored from before a time. Two leaders may decide at once,
   * and then use the same number.
   */
  public record Step(long number, long upToMs) {
    public Step {
      if (number < 1 || upToMs == Long.MIN_VALUE) {
        throw new IllegalArgumentException("invalid step " + number + " up to " + upToMs);
      }
    }

    boolean covers(Step other) {
      return number >= other.number && upToMs >= other.upToMs;
    }
  }

  public Beginning {
    steps = List.copyOf(steps);
  }

  /**
   * Of a shard that has so far applied the limits alone. It has no record of what it dropped, so
   * this assumes the most that its settings allow.
   */
  public static Beginning ofUncoordinated(
      Manifest manifest, @Nullable Settings settings, long headMinMs, long cutUpToMs) {
    long oldestMs =
        manifest.parts().stream().mapToLong(ManifestPart::minMs).reduce(headMinMs, Math::min);
    if (settings == null || oldestMs == Long.MAX_VALUE) {
      return NONE;
    }
    long newestEndMs = Math.max(cutUpToMs, manifest.newestBlockEndMs());
    long reachMs =
        settings.retentionBytes() == Settings.UNLIMITED
            ? ClusterRetention.before(newestEndMs, settings.retentionMs())
            : newestEndMs;
    // The first samples of shards that have lost nothing still differ by a scrape interval.
    long startMs =
        ClusterRetention.before(oldestMs, Math.floorMod(oldestMs, settings.blockRangeMs()));
    return new Beginning(List.of(), Long.MIN_VALUE, oldestMs, Math.min(startMs, reachMs));
  }

  /** The steps that any of the shards has taken. */
  public static List<Step> stepsOfAny(Collection<Beginning> shards) {
    List<Step> all = List.of();
    for (Beginning shard : shards) {
      for (Step step : shard.steps) {
        all = with(all, step);
      }
    }
    return all;
  }

  /**
   * The same, as the shards that lack them must take them. A shard that is late, or has lost the
   * entry in a repair, may have its part of a later import, which is spared.
   */
  public static List<RetentionStep> stepsToFollow(Collection<Beginning> shards) {
    return stepsOfAny(shards).stream()
        .map(step ->
            new RetentionStep(
                step,
                shards.stream()
                    .filter(each -> each.has(step))
                    .mapToLong(Beginning::atMs)
                    .reduce(step.upToMs, Math::min)))
        .toList();
  }

  private static List<Step> with(List<Step> steps, Step added) {
    return steps.stream().anyMatch(each -> each.covers(added))
        ? steps
        : Stream.concat(steps.stream().filter(each -> !added.covers(each)), Stream.of(added))
            .sorted(Comparator.comparingLong(Step::number))
            .toList();
  }

  boolean has(Step step) {
    return steps.stream().anyMatch(each -> each.covers(step));
  }

  /**
   * The time up to which the shard has yet to delete; {@link Long#MIN_VALUE} if it has all steps.
   */
  public long dueUpToMs(List<Step> ofCluster) {
    return ofCluster.stream()
        .filter(step -> !has(step))
        .mapToLong(Step::upToMs)
        .max()
        .orElse(Long.MIN_VALUE);
  }

  /** The time up to which following these steps deletes; {@link Long#MIN_VALUE} if it has them. */
  public long deletedUpToMs(List<RetentionStep> toFollow) {
    return toFollow.stream()
        .filter(each -> !has(each.step()))
        .mapToLong(RetentionStep::upToMs)
        .max()
        .orElse(Long.MIN_VALUE);
  }

  Beginning after(Step step, long deletedUpToMs) {
    boolean isSpared = deletedUpToMs < step.upToMs;
    return new Beginning(
        with(steps, step),
        Math.max(atMs, deletedUpToMs),
        isSpared ? deletedUpToMs : Math.max(heldFromMs, deletedUpToMs),
        isSpared ? Math.max(lostUpToMs, step.upToMs) : lostUpToMs);
  }

  Beginning withImportFrom(long minMs) {
    return new Beginning(steps, Math.min(atMs, minMs), heldFromMs, lostUpToMs);
  }
}
