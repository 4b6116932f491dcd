package io.rafttsdb.raft;

import io.rafttsdb.command.LogCommand;
import io.rafttsdb.command.LogCommand.CommandResult;
import io.rafttsdb.raft.ReplicaFailure.Outcome;
import io.rafttsdb.raft.ReplicaFailure.Unavailable;
import io.rafttsdb.raft.WriteBatcher.RaftEntry;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.model.ClusterVersions;
import io.rafttsdb.storage.model.IngestSettings;
import io.rafttsdb.storage.model.Settings;
import io.rafttsdb.storage.model.Settings.SettingsChange;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proposes a shard's replicated settings while this node leads: the first ones of a new cluster, in
 * its first shard, and what an operator changes. {@link RaftNode} copies them to the other shards.
 *
 * <p>Once there are settings, they override the node's configuration, and differences are only
 * logged. The exception is a single node, which adopts its configured settings at startup.
 */
final class ShardSettings {
  private static final Logger LOG = LoggerFactory.getLogger(ShardSettings.class);

  private final Shard storage;
  private final RaftGroupClient raft;
  private final Settings first;
  private final SettingsChange configured;
  private final boolean isHome;
  private final BooleanSupplier mayBegin;
  private final Runnable changed;
  private final AtomicBoolean proposing = new AtomicBoolean();
  private final AtomicBoolean changing = new AtomicBoolean();
  private boolean compared; // used only by check()

  ShardSettings(
      ReplicaConfig config,
      Shard storage,
      RaftGroupClient raft,
      BooleanSupplier mayBegin,
      Runnable changed) {
    this.storage = storage;
    this.raft = raft;
    this.first = config.firstSettings();
    this.configured = config.configured();
    this.isHome = config.shard() == 0;
    this.mayBegin = mayBegin;
    this.changed = changed;
  }

  /**
   * Proposes the first settings; once what was committed at the start is applied, compares the
   * present ones with the configuration. On the thread of {@link ReplicaMaintenance}.
   */
  void check(boolean isCaughtUp) {
    if (!isHome) {
      return;
    }
    Settings present = storage.settings();
    if (present == null) {
      if (mayBegin.getAsBoolean()) {
        boolean knowsReplicas = storage.clusterVersion() >= ClusterVersions.REPLICAS;
        propose(knowsReplicas ? first.with(IngestSettings.DEFAULT) : first);
      }
    } else if (isCaughtUp && !compared) {
      compared = true;
      compare(present);
    }
  }

  private void compare(Settings present) {
    SettingsChange differing = configured.differingFrom(present);
    if (differing.equals(SettingsChange.NONE)) {
      return;
    }
    if (raft.isAlone()) {
      LOG.info("{} is taken over from this node's configuration", differing);
      compared = propose(differing.over(present));
    } else {
      LOG.warn(
          "this node's configuration names other settings than the cluster has, which count;"
              + " `raft-tsdb settings {}` would change them",
          differing);
    }
  }

  /** Proposes settings; false if this node does not lead or a proposal is in flight. */
  private boolean propose(Settings settings) {
    boolean mine =
        raft.division().getInfo().isLeaderReady() && proposing.compareAndSet(false, true);
    if (mine) {
      raft.submit(
          RaftEntry.of(new LogCommand.Configure(settings)),
          failure -> {
            if (failure != null) {
              LOG.warn("the settings were not stored: {}", failure.getMessage());
            }
            proposing.set(false);
            if (failure == null) {
              changed.run();
            }
          });
    }
    return mine;
  }

  /**
   * Proposes a change, from any thread. Each change builds on the previous settings, so a
   * concurrent one fails with {@link Unavailable}.
   */
  CompletableFuture<CommandResult> change(SettingsChange change) {
    if (!changing.compareAndSet(false, true)) {
      return unavailable("the settings are being changed already");
    }
    CompletableFuture<CommandResult> result = null;
    try {
      Settings present = storage.settings();
      result =
          present == null
              ? unavailable("the cluster waits for its first settings")
              : !change.ingest().isEmpty() && storage.clusterVersion() < ClusterVersions.REPLICAS
                  ? unavailable("not all members run a version that knows these settings")
                  : raft.propose(new LogCommand.Configure(change.over(present)));
    } finally {
      if (result == null) {
        changing.set(false);
      }
    }
    return result.whenComplete((done, problem) -> changing.set(false));
  }

  private static CompletableFuture<CommandResult> unavailable(String reason) {
    return CompletableFuture.failedFuture(new Unavailable(reason, Outcome.NOT_STORED));
  }
}
