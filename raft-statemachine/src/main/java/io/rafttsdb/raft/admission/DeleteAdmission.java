package io.rafttsdb.raft.admission;

import io.rafttsdb.command.LogCommand;
import io.rafttsdb.command.LogCommand.CommandResult;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.HeadTombstones;
import io.rafttsdb.storage.api.Refusal;
import io.rafttsdb.storage.api.TenantSettings;
import io.rafttsdb.storage.manifest.DeleteLimits;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.Manifest.ManifestChange;
import io.rafttsdb.storage.model.Matcher;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Checks a delete against the {@link DeleteLimits} before the leader proposes it. It counts the
 * deletes in flight too. Thread-safe.
 */
public final class DeleteAdmission {

  /** The share of the heap for the regular expressions of all shards' pending deletes. */
  private static final int REGEX_SHARE = 16;

  /** The share of the heap for the Heads' extra tombstones. A delete copies them. */
  private static final int TOMBSTONE_SHARE = 16;

  private record Proposed(LogCommand.Delete delete, String tenant, HeadTombstones.Growth growth) {}

  private final Shard storage;
  private final LongSupplier heapBytes;
  private final List<Proposed> inFlight = new CopyOnWriteArrayList<>();

  /** {@code heapBytes} is the heap divided by the shards, since each compiles its own copy. */
  public DeleteAdmission(Shard storage, LongSupplier heapBytes) {
    this.storage = storage;
    this.heapBytes = heapBytes;
  }

  public synchronized CompletableFuture<CommandResult> propose(
      LogCommand.Delete delete, Function<LogCommand, CompletableFuture<CommandResult>> log) {
    // Read first: a delete that is applied meanwhile is then counted twice, but never missed.
    List<Proposed> earlier = List.copyOf(inFlight);
    Manifest expected = storage.manifest();
    for (Proposed other : earlier) {
      LogCommand.Delete each = other.delete;
      if (expected.delete(each.matchers(), each.minMs(), each.maxMs())
          instanceof ManifestChange.Accepted(Manifest changed)) {
        expected = changed;
      }
    }
    long regexBytesMax = heapBytes.getAsLong() / REGEX_SHARE;
    ManifestChange change =
        DeleteLimits.admit(
            expected, delete.matchers(), delete.minMs(), delete.maxMs(), regexBytesMax);

    String label = TenantSettings.in(storage.settings()).label();
    Optional<Refusal> refusal =
        change instanceof ManifestChange.Refused(String reason)
            ? Refusal.because(reason)
            : DeleteLimits.ofTenant(expected, change, label, regexBytesMax);
    if (refusal.isPresent()) {
      return refused(refusal.get().reason());
    }
    HeadTombstones tombstones = storage.headTombstones();
    Proposed own =
        new Proposed(
            delete,
            label.isEmpty() ? "" : DeleteLimits.tenantOf(delete.matchers(), label),
            tombstones.growthBy(delete.matchers(), delete.minMs(), delete.maxMs()));
    if (!hasRoomInHead(own, earlier, tombstones, label)) {
      return refused(
          "too many separate time ranges are deleted from the series in the Head; delete one range that covers the earlier ones, or retry when those samples are in a block");
    }
    CompletableFuture<CommandResult> proposed = log.apply(delete);
    inFlight.add(own);
    return proposed.whenComplete((_, _) -> inFlight.remove(own));
  }

  private static CompletableFuture<CommandResult> refused(String reason) {
    return CompletableFuture.completedFuture(new CommandResult.Refused(reason));
  }

  private boolean hasRoomInHead(
      Proposed own, List<Proposed> earlier, HeadTombstones tombstones, String label) {
    long max = heapBytes.getAsLong() / TOMBSTONE_SHARE / HeadTombstones.BYTES_EACH;
    return isWithin(max, own, earlier.stream(), () -> tombstones.extra(own.delete.minMs()))
        && (own.tenant.isEmpty()
            || isWithin(
                max / DeleteLimits.TENANT_SHARE,
                own,
                earlier.stream().filter(each -> each.tenant.equals(own.tenant)),
                () ->
                    tombstones.extraOf(
                        new Matcher(Matcher.Type.EQUAL, label, own.tenant), own.delete.minMs())));
  }

  /**
   * Whether the tombstones of earlier deletes are within the limit. Those of this request do not
   * count, so that no request is too large by itself. It exceeds the limit by at most one tombstone
   * for each series, since its selectors share one time range.
   */
  private static boolean isWithin(
      long max, Proposed own, Stream<Proposed> earlier, LongSupplier extra) {
    long coming =
        earlier
            .filter(each -> each.delete.minMs() != own.delete.minMs())
            .mapToLong(each ->
                each.growth.addsExtra()
                    ? each.growth.added()
                    : Math.min(each.growth.added(), own.growth.added()))
            .sum();
    return own.growth.added() == 0
        || coming + (own.growth.addsExtra() || coming > 0 ? extra.getAsLong() : 0) <= max;
  }
}
