package io.rafttsdb.raft;

import io.rafttsdb.command.LogCommand;
import io.rafttsdb.command.LogCommand.CommandResult;
import io.rafttsdb.raft.ReplicaFailure.Outcome;
import io.rafttsdb.raft.ReplicaFailure.Overloaded;
import io.rafttsdb.raft.ReplicaFailure.Unavailable;
import io.rafttsdb.raft.WriteBatcher.RaftEntry;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.Settings.SettingsChange;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proposes a shard's replicated settings while this node leads: the first ones of a new cluster, in
 * its first shard, and what an operator changes. {@link RaftNode} copies them to the other shards.
 */
final class ShardSettings {
  private static final Logger LOG = LoggerFactory.getLogger(ShardSettings.class);

  private final int shard;
  private final int bootstrapShards;
  private final Settings firstSettings;
  private final Shard storage;
  private final RaftGroupClient raft;
  private final BooleanSupplier mayBegin;
  private final Runnable afterFirstSettings;
  private final AtomicBoolean proposing = new AtomicBoolean();
  private final AtomicBoolean changing = new AtomicBoolean();

  ShardSettings(
      ReplicaConfig config,
      Shard storage,
      RaftGroupClient raft,
      BooleanSupplier mayBegin,
      Runnable afterFirstSettings) {
    this.shard = config.shard();
    this.bootstrapShards = config.policy().shards();
    this.firstSettings = config.firstSettings();
    this.storage = storage;
    this.raft = raft;
    this.mayBegin = mayBegin;
    this.afterFirstSettings = afterFirstSettings;
  }

  /** Proposes the first settings. On the thread of {@link ReplicaMaintenance}. */
  void check(boolean isCaughtUp) {
    if (shard != 0 || !mayBegin.getAsBoolean()) {
      return;
    }
    Settings present = storage.settings();
    if (present == null) {
      proposeFirst();
    } else if (isCaughtUp && !proposing.get()) {
      recordShards(present);
    }
  }

  /** Shards that were never split learn their share of the exemplars from the settings alone. */
  private SettingsChange missingShards(Settings present) {
    return present.ingest().shards() >= bootstrapShards
        ? SettingsChange.NONE
        : SettingsChange.of(Settings.SHARDS, bootstrapShards);
  }

  /**
   * Adds the number of shards to settings that an earlier release wrote without it. After a
   * failure, the next check tries again.
   */
  private void recordShards(Settings present) {
    SettingsChange missing = missingShards(present);
    if (!missing.equals(SettingsChange.NONE) && raft.leads()) {
      var _ = change(missing, _ -> true);
    }
  }

  /** Does nothing if the shard is sealed, this node does not lead, or a proposal is in flight. */
  private void proposeFirst() {
    boolean mine =
        storage.seal().isEmpty()
            && raft.division().getInfo().isLeaderReady()
            && proposing.compareAndSet(false, true);
    if (mine) {
      Settings wanted = firstSettings.knownAt(storage.clusterVersion());
      raft.submit(
          RaftEntry.of(new LogCommand.Configure(missingShards(wanted).over(wanted))),
          failure -> {
            if (failure != null) {
              LOG.warn("storing the settings failed: {}", failure.getMessage());
            }
            proposing.set(false);
            if (failure == null) {
              afterFirstSettings.run();
            }
          });
    }
  }

  /**
   * Proposes a change, from any thread. Each change builds on the previous settings, so a
   * concurrent one fails with {@link Overloaded}, as does one that expects other settings.
   */
  CompletableFuture<CommandResult> change(SettingsChange change, Predicate<Settings> isExpected) {
    if (!changing.compareAndSet(false, true)) {
      return overtaken();
    }
    try {
      return proposeChange(change, isExpected).whenComplete((done, problem) -> changing.set(false));
    } catch (RuntimeException | Error e) {
      changing.set(false);
      throw e;
    }
  }

  private CompletableFuture<CommandResult> proposeChange(
      SettingsChange change, Predicate<Settings> isExpected) {
    Settings present = storage.settings();
    if (present == null) {
      return unavailable("the cluster's settings are not initialized yet");
    }
    return isExpected.test(present)
        ? raft.propose(new LogCommand.Configure(change.over(present)))
        : overtaken();
  }

  private static CompletableFuture<CommandResult> overtaken() {
    return CompletableFuture.failedFuture(new Overloaded("another settings change came first"));
  }

  private static CompletableFuture<CommandResult> unavailable(String reason) {
    return CompletableFuture.failedFuture(new Unavailable(reason, Outcome.NOT_STORED));
  }
}
