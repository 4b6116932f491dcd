package io.rafttsdb.raft;

import io.rafttsdb.command.LogCommand;
import io.rafttsdb.command.LogCommand.CommandResult;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.Refusal;
import io.rafttsdb.storage.api.TenantSettings;
import io.rafttsdb.storage.manifest.DeleteLimits;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.Manifest.ManifestChange;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Checks a delete against the {@link DeleteLimits} before the leader proposes it. While a member
 * runs an earlier release apply accepts any size, so this is the only check, and it counts the
 * deletes in flight too. Thread-safe.
 */
final class DeleteAdmission {

  /** The share of the heap for the regular expressions of all shards' pending deletes. */
  private static final int REGEX_SHARE = 16;

  private final Shard storage;
  private final LongSupplier heapBytes;
  private final List<LogCommand.Delete> inFlight = new CopyOnWriteArrayList<>();

  /** {@code heapBytes} is the heap divided by the shards, since each compiles its own copy. */
  DeleteAdmission(Shard storage, LongSupplier heapBytes) {
    this.storage = storage;
    this.heapBytes = heapBytes;
  }

  synchronized CompletableFuture<CommandResult> propose(
      LogCommand.Delete delete, Function<LogCommand, CompletableFuture<CommandResult>> log) {
    // Read first: a delete that is applied meanwhile is then counted twice, but never missed.
    List<LogCommand.Delete> earlier = List.copyOf(inFlight);
    Manifest expected = storage.manifest();
    for (LogCommand.Delete each : earlier) {
      if (expected.delete(each.matchers(), each.minMs(), each.maxMs())
          instanceof ManifestChange.Accepted(Manifest changed)) {
        expected = changed;
      }
    }
    long regexBytesMax = heapBytes.getAsLong() / REGEX_SHARE;
    ManifestChange change =
        DeleteLimits.admit(
            expected,
            delete.matchers(),
            delete.minMs(),
            delete.maxMs(),
            storage.clusterVersion(),
            regexBytesMax);
    Optional<Refusal> refusal =
        change instanceof ManifestChange.Refused(String reason)
            ? Refusal.because(reason)
            : DeleteLimits.ofTenant(
                expected, change, TenantSettings.in(storage.settings()).label(), regexBytesMax);
    if (refusal.isPresent()) {
      return CompletableFuture.completedFuture(new CommandResult.Refused(refusal.get().reason()));
    }
    CompletableFuture<CommandResult> proposed = log.apply(delete);
    inFlight.add(delete);
    return proposed.whenComplete((_, _) -> inFlight.remove(delete));
  }
}
