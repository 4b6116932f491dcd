package io.rafttsdb.raft.duty;

import io.rafttsdb.command.LogCommand;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.BlockPolicy;
import io.rafttsdb.storage.model.HeadStats;
import io.rafttsdb.storage.model.ImmutableHeadRange;
import io.rafttsdb.storage.model.ImmutableHeadRange.Kind;
import io.rafttsdb.storage.model.Settings;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.compact.BlockEntry;
import io.rafttsdb.storage.shard.compact.CompactionPlanner;
import io.rafttsdb.storage.shard.compact.CompactionPlanner.BlockRanges;
import io.rafttsdb.storage.shard.compact.CompactionPlanner.CompactionPlan;
import io.rafttsdb.storage.shard.compact.CutPlanner;
import io.rafttsdb.storage.shard.compact.CutPlanner.HeadSpan;
import io.rafttsdb.storage.shard.compact.RetentionPlanner;
import io.rafttsdb.storage.shard.compact.RetentionPlanner.RetentionPlan;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * Chooses the next block command from the state at one log index, the voters' reports and the time.
 * It generates ULIDs only for the chosen command. Apply validates every command again.
 *
 * @param outOfOrderRanges starts of the block ranges with out-of-order samples, ascending
 * @param tombstones the number of tombstone intervals of a built block
 * @param overdue scheduled compactions that no longer block others
 * @param cleanUpTo blocks with pending deletes up to this number are to be rewritten; 0 for none
 * @param isEarly whether the Head is so large that it is cut as early as apply allows, at the cost
 *     of accepting fewer late samples
 */
record LeaderPlan(
    Manifest manifest,
    HeadStats head,
    Settings settings,
    long cutUpToMs,
    List<Long> outOfOrderRanges,
    BlockPolicy policy,
    ToLongFunction<Ulid> tombstones,
    Set<Ulid> overdue,
    long cleanUpTo,
    boolean isEarly) {

  /** Every query pays for pending deletes, so above this many the oldest is compacted away. */
  private static final int DELETES_MANY = Manifest.DELETES_MAX / 2;

  /** The next command, if any. Nothing is dropped while the clock is untrusted. */
  Optional<LogCommand> next(BlockVotes votes, Supplier<Ulid> names, OptionalLong trustedNowMs) {

    return built(votes)
        .or(() -> cut(names))
        .or(() -> cutOutOfOrder(names))
        .or(() -> drop(trustedNowMs))
        .or(() -> clean(names))
        .or(() -> compact(names));
  }

  /** Rewrites the next block that has a pending delete which is due for cleaning. */
  private Optional<LogCommand> clean(Supplier<Ulid> names) {
    if (isCompacting() || manifest.deletes().isEmpty()) {
      return Optional.empty();
    }
    long oldest = manifest.deletes().getFirst().number();
    long upTo = manifest.deletes().size() > DELETES_MANY ? Math.max(oldest, cleanUpTo) : cleanUpTo;
    return manifest.parts().stream()
        .filter(ManifestPart::isBuilt)
        .filter(part -> !isSource(part.ulid()))
        .filter(part -> manifest.deletesOf(part).stream().anyMatch(each -> each.number() <= upTo))
        .findFirst()
        .map(part -> new LogCommand.Compact(names.get(), List.of(part.ulid())));
  }

  /** Only one compaction runs at a time, not counting overdue ones. */
  private boolean isCompacting() {
    return manifest.compactions().stream().anyMatch(each -> !overdue.contains(each.result()));
  }

  private boolean isSource(Ulid block) {
    return manifest.compactions().stream().anyMatch(each -> each.sources().contains(block));
  }

  private Optional<LogCommand> built(BlockVotes votes) {
    for (Ulid ulid : manifest.pendingBlocks()) {
      Optional<LogCommand> built =
          votes.majority(ulid).map(facts -> new LogCommand.BlockBuilt(ulid, facts));
      if (built.isPresent()) {
        return built;
      }
    }
    return Optional.empty();
  }

  private Optional<LogCommand> cut(Supplier<Ulid> names) {
    if (head.minMs() > head.maxMs()) {
      return Optional.empty();
    }
    HeadSpan span = new HeadSpan(head.minMs(), head.maxMs(), cutUpToMs, manifest.waitingCount());
    long keptMs = isEarly ? settings.blockRangeMs() / 2 : settings.backlogMaxMs();
    OptionalLong upToMs = CutPlanner.upToMs(span, settings.blockRangeMs(), keptMs);
    return upToMs.isPresent()
        ? Optional.of(new LogCommand.CutHead(upToMs.getAsLong(), names.get()))
        : Optional.empty();
  }

  /**
   * Cuts ranges that are already cut from the Head, once their out-of-order window has passed or
   * the Head is large.
   */
  private Optional<LogCommand> cutOutOfOrder(Supplier<Ulid> names) {
    List<ImmutableHeadRange> ranges = new ArrayList<>();
    for (long fromMs : outOfOrderRanges) {
      long upToMs = fromMs + settings.blockRangeMs();
      boolean isOver = head.maxMs() - settings.outOfOrderWindowMs() >= upToMs;
      if ((isOver || isEarly) && upToMs <= cutUpToMs && mayBeCut(fromMs, upToMs)) {
        ranges.add(new ImmutableHeadRange(names.get(), Kind.OUT_OF_ORDER, fromMs, upToMs));
      }
    }
    return ranges.isEmpty() ? Optional.empty() : Optional.of(new LogCommand.CutOutOfOrder(ranges));
  }

  /** Whether no unbuilt block is out-of-order or overlaps the range. */
  private boolean mayBeCut(long fromMs, long upToMs) {
    return manifest.parts().stream()
        .filter(part -> !part.isBuilt())
        .noneMatch(part ->
            part.origin() == ManifestPart.Origin.OUT_OF_ORDER || part.overlaps(fromMs, upToMs));
  }

  private Optional<LogCommand> drop(OptionalLong trustedNowMs) {
    return trustedNowMs.isPresent()
            && retention(trustedNowMs.getAsLong()) instanceof RetentionPlan.Drop(List<Ulid> blocks)
            && !blocks.isEmpty()
        ? Optional.of(new LogCommand.DropBlocks(blocks))
        : Optional.empty();
  }

  /** The retention plan, even if it is held back. */
  RetentionPlan retention(long trustedNowMs) {
    long shareBytes = policy.shareOf(settings.retentionBytes());
    RetentionPlanner.Limits limits =
        new RetentionPlanner.Limits(settings.retentionMs(), shareBytes);
    return RetentionPlanner.plan(BlockEntry.built(manifest), limits, trustedNowMs);
  }

  private Optional<LogCommand> compact(Supplier<Ulid> names) {
    if (isCompacting()) {
      return Optional.empty();
    }
    List<BlockEntry> blocks = BlockEntry.of(manifest, tombstones, Set.of());
    BlockRanges ranges =
        BlockRanges.of(settings.blockRangeMs(), settings.rangeFactor(), settings.retentionMs());
    Optional<CompactionPlan> plan = CompactionPlanner.plan(blocks, ranges);
    return plan.map(found -> new LogCommand.Compact(names.get(), found.sources()));
  }
}
