package io.rafttsdb.raft;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.command.CommandCodec;
import io.rafttsdb.command.LogCommand;
import io.rafttsdb.command.Stamp;
import io.rafttsdb.command.UnknownFormat;
import io.rafttsdb.raft.WriteBatcher.RaftEntry;
import io.rafttsdb.raft.apply.AppliedWaits;
import io.rafttsdb.raft.apply.CommandApplier;
import io.rafttsdb.raft.apply.CommandApplier.AppliedEntry;
import io.rafttsdb.raft.apply.LogReplay;
import io.rafttsdb.raft.apply.SnapshotRequests;
import io.rafttsdb.raft.check.StampWatch;
import io.rafttsdb.raft.fault.FatalHandler;
import io.rafttsdb.raft.fault.ReplicaFaultListener;
import io.rafttsdb.raft.log.CommittedEntries;
import io.rafttsdb.raft.log.FiledMembers;
import io.rafttsdb.raft.log.HardState;
import io.rafttsdb.raft.log.LogReserve;
import io.rafttsdb.raft.ratis.DurableVotes;
import io.rafttsdb.raft.ratis.ForcedIndex;
import io.rafttsdb.raft.ratis.ForgottenMembers;
import io.rafttsdb.raft.schedule.ShardLogContext;
import io.rafttsdb.storage.LogPosition;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.SnapshotTaker;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.SnapshotRetentionPolicy;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Ratis state machine: applies the log to the shard, synchronously and in order, on one thread.
 *
 * <p>Apply never fails because of an entry's content: every such outcome is a result value. What
 * remains are local failures (an I/O error, a broken invariant, an unknown format). These go to the
 * {@link FatalHandler} and are then thrown, so that Ratis applies nothing more.
 */
final class TsdbStateMachine extends BaseStateMachine implements ForcedIndex.Source {
  private static final Logger LOG = LoggerFactory.getLogger(TsdbStateMachine.class);

  /** Answer of every applied entry; each node keeps it in Ratis's retry cache for a second. */
  private static final CompletableFuture<Message> APPLIED =
      CompletableFuture.completedFuture(Message.valueOf(ByteString.EMPTY));

  private final CommandApplier applier;
  private final StampWatch stamps;
  private final SnapshotTaker taker;
  private final SnapshotInstaller installer;
  private final SnapshotStorage snapshots;
  private final SnapshotRequests snapshotRequests;
  private final ReplicaFaultListener fatal;
  private final Runnable leaderChanged;
  private final ForcedIndex forced = new ForcedIndex();
  private volatile @Nullable FiledMembers members;

  /**
   * The division is kept here, since the server has already removed it when the last snapshot is
   * taken.
   */
  private volatile RaftServer.@Nullable Division division;

  private final int number;
  private final Shard shard;
  private volatile boolean stopping;

  /** Null once Ratis has caught up with the replay. */
  private volatile @Nullable LogReplay replay;

  private long replayTo; // set before Ratis starts

  final AppliedWaits waits;
  final LongAdder applied = new LongAdder(); // entries of commands, since the start
  private final LongAdder applyNanos = new LongAdder();

  /** {@code leaderChanged} is called on a Ratis thread when this node or another begins to lead. */
  TsdbStateMachine(
      int number,
      Shard shard,
      CommandApplier applier,
      StampWatch stamps,
      SnapshotInstaller installer,
      SnapshotRequests snapshotRequests,
      ReplicaFaultListener fatal,
      Runnable leaderChanged) {
    this.number = number;
    this.shard = shard;
    this.waits = new AppliedWaits(shard);
    this.applier = applier;
    this.stamps = stamps;
    this.taker = shard.snapshots();
    this.installer = installer;
    this.snapshots = new SnapshotStorage(taker);
    this.snapshotRequests = snapshotRequests;
    this.fatal = fatal;
    this.leaderChanged = leaderChanged;
    setLastAppliedTermIndex(
        entryOf(taker.newest().orElse(new LogPosition(0, Shard.NOTHING_PUBLISHED))));
  }

  /** Starts replaying the known committed entries; call before Ratis gets this state machine. */
  void replay(String threadName, CommittedEntries entries) {
    long start = getLastAppliedTermIndex().getIndex();
    LogReplay begun = new LogReplay(threadName, start, entries, this::apply);
    replayTo = entries.lastIndex();
    replay = begun;
    begun.start();
  }

  /** Ends the replay; afterwards only Ratis applies entries. */
  void endReplay() {
    LogReplay present = replay;
    if (present != null) {
      present.close();
    }
  }

  static TermIndex entryOf(LogPosition snapshot) {
    return TermIndex.valueOf(snapshot.term(), snapshot.index());
  }

  /** Makes the next snapshot the final one, which is finished before takeSnapshot returns. */
  void prepareStop() {
    stopping = true;
  }

  @Override
  public void initialize(RaftServer server, RaftGroupId groupId, RaftStorage storage)
      throws IOException {
    super.initialize(server, groupId, storage);
    members = new FiledMembers(storage.getStorageDir().getCurrentDir().toPath());
    getLifeCycle().transition(LifeCycle.State.STARTING);
    getLifeCycle().transition(LifeCycle.State.RUNNING);
    RaftServer.Division own = server.getDivision(groupId);
    division = own;
    DurableVotes.install(own, storage, HardState::write);
  }

  /** A received snapshot is about to replace the state; the current one keeps serving queries. */
  @Override
  public void pause() {
    getLifeCycle().transition(LifeCycle.State.PAUSING);
    getLifeCycle().transition(LifeCycle.State.PAUSED);
  }

  @Override
  public void reinitialize() throws IOException {
    ShardLogContext.adoptThread(number);
    getLifeCycle().transition(LifeCycle.State.STARTING);
    endReplay();
    replay = null;
    Shard.Pulled state = installer.takeLoaded();
    if (state == null) {
      fatal.fatal("Ratis asked to load a downloaded snapshot, but there is none", null);
      throw new IllegalStateException("no received snapshot");
    }
    setLastAppliedTermIndex(entryOf(state.position()));
    stamps.stateChanges();
    shard.install(state);
    forced.snapshotInstalled();
    stamps.stateChanges();
    waits.advanced();
    getLifeCycle().transition(LifeCycle.State.RUNNING);
  }

  // ---- the leader's side of an entry

  @Override
  public TransactionContext startTransaction(RaftClientRequest request) {
    TransactionContext.Builder context =
        TransactionContext.newBuilder().setStateMachine(this).setClientRequest(request);
    if (request.getMessage() instanceof RaftEntry entry) {
      return context.setLogData(entry.getContent()).setStateMachineContext(entry).build();
    }
    return context
        .build()
        .setException(new IOException("log entries from external Raft clients are rejected"));
  }

  @Override
  public TransactionContext preAppendTransaction(TransactionContext context) {
    if (context.getStateMachineContext() instanceof RaftEntry entry) {
      entry.markAppended();
    }
    return context;
  }

  @Override
  public CompletableFuture<Message> applyTransaction(TransactionContext context) {
    LogEntryProto entry = context.getLogEntry();
    if (!isReplayed(entry.getIndex())) {
      apply(entry, context.getStateMachineContext() instanceof RaftEntry own ? own : null);
    }
    return APPLIED;
  }

  /** Apply thread: whether the replay has applied this entry; waits for it if necessary. */
  private boolean isReplayed(long index) {
    LogReplay present = replay;
    if (present == null) {
      return false;
    }
    boolean isApplied = present.awaitApplied(index);
    if (!isApplied || index >= replayTo) {
      replay = null;
    }
    return isApplied;
  }

  private void apply(LogEntryProto entry) {
    if (entry.hasStateMachineLogEntry()) {
      apply(entry, null);
    } else {
      publish(entry.getTerm(), entry.getIndex());
    }
  }

  private void apply(LogEntryProto entry, @Nullable RaftEntry own) {
    ShardLogContext.adoptThread(number); // the replay's, or the one that Ratis has for each group
    long start = System.nanoTime();
    try {
      ByteString bytes = entry.getStateMachineLogEntry().getLogData();
      LogCommand command = command(bytes, own);
      AppliedEntry result = applier.apply(shard, entry.getIndex(), command);
      if (result.hasWrongLabels()) {
        stamps.differed(entry.getIndex());
      }
      if (own != null) {
        own.setApplied(result);
      }
      updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
      waits.advanced();
      taker.applied(bytes.size());
      if (command instanceof LogCommand.Freeze(Ulid name)) {
        snapshotRequests.applied(name, entry.getTerm(), entry.getIndex());
      }
    } catch (UnknownFormat e) {
      throw stopped(entry.getIndex(), String.valueOf(e.getMessage()), e);
    } catch (RuntimeException | Error e) {
      throw stopped(entry.getIndex(), "applying failed", e);
    }
    applied.increment();
    applyNanos.add(System.nanoTime() - start);
  }

  private LogCommand command(ByteString bytes, @Nullable RaftEntry own) throws UnknownFormat {
    LogCommand known = own == null ? null : own.command();
    if (known == null) {
      byte[] entry = bytes.toByteArray();
      Stamp stamp = Stamp.decode(entry);
      if (stamp != null) {
        stamps.compare(stamp);
      }
      return CommandCodec.decode(entry);
    }
    assert known.equals(CommandCodec.decode(bytes.toByteArray()))
        : "the encoded entry differs from the command that the leader applies";
    return known;
  }

  private IllegalStateException stopped(long index, String reason, Throwable cause) {
    fatal.fatal("entry " + index + ": " + reason, cause);
    return new IllegalStateException("stopped at entry " + index, cause);
  }

  @Override
  public void notifyTermIndexUpdated(long term, long index) {
    if (!isReplayed(index)) {
      publish(term, index);
    }
  }

  /** Publishes the index of an entry that has no command. */
  private void publish(long term, long index) {
    try {
      shard.publish(index);
    } catch (RuntimeException | Error e) {
      throw stopped(index, "making the entry visible to queries failed", e);
    }
    updateLastAppliedTermIndex(term, index);
    waits.advanced();
  }

  @Override
  public long takeSnapshot() {
    ShardLogContext.adoptThread(number);
    if (replay != null) {
      return SnapshotTaker.KEEP_LOG; // the replayed state may be ahead of Ratis
    }
    TermIndex last = getLastAppliedTermIndex();
    long purgeIndex =
        stopping
            ? taker.takeLast(last.getTerm(), last.getIndex())
            : taker.take(last.getTerm(), last.getIndex());
    if (purgeIndex != SnapshotTaker.KEEP_LOG) {
      purge(purgeIndex);
    }
    return SnapshotTaker.KEEP_LOG;
  }

  /**
   * Purges the log directly. Ratis would purge up to the index that takeSnapshot returns, but fails
   * if that index precedes its start.
   */
  private void purge(long coveredIndex) {
    RaftServer.Division own = requireNonNull(division);
    Path directory = own.getRaftStorage().getStorageDir().getCurrentDir().toPath();
    long index =
        taker
            .reserve()
            .map(reserve -> Math.min(coveredIndex, lastIndexBefore(reserve, directory)))
            .orElse(coveredIndex);
    if (index >= 0 && members().allowsPurge(index)) {
      var _ = own.getRaftLog().purge(index); // which logs its failure
    }
  }

  private static long lastIndexBefore(SnapshotTaker.Reserve reserve, Path directory) {
    try {
      return LogReserve.lastIndexBefore(directory, reserve.bytes(), reserve.age());
    } catch (IOException e) {
      LOG.warn("listing the Raft log failed, so it is kept until the next snapshot", e);
      return SnapshotTaker.KEEP_LOG;
    }
  }

  @Override
  public StateMachineStorage getStateMachineStorage() {
    return snapshots;
  }

  @Override
  public CompletableFuture<TermIndex> notifyInstallSnapshotFromLeader(
      RoleInfoProto role, TermIndex firstInLog) {
    RaftPeerProto leader = role.getFollowerInfo().getLeaderInfo().getId();
    String id = leader.getId().toStringUtf8();
    Member member =
        id.isEmpty() ? null : Member.of(id, leader.getAddress(), leader.getClientAddress());
    return installer.install(member, firstInLog.getIndex());
  }

  @Override
  public void notifySnapshotInstalled(InstallSnapshotResult result, long index, RaftPeer peer) {
    // SUCCESS comes later, with the next entries, and may belong to an earlier pull.
    if (result != InstallSnapshotResult.SUCCESS) {
      installer.resultTaken();
    }
  }

  /** The log writes nothing more until the future completes. */
  @Override
  public CompletableFuture<Void> truncate(long index) {
    return forced.truncating(
        index, ForgottenMembers.restore(getServer().join(), getGroupId(), index));
  }

  @Override
  public CompletableFuture<Void> flush(long index) {
    forced.flushing();
    return CompletableFuture.completedFuture(null);
  }

  /** Ratis's file of members. Call it only after the group has started. */
  FiledMembers members() {
    return requireNonNull(members);
  }

  @Override
  public ForcedIndex forcedIndex() {
    return forced;
  }

  @Override
  public void notifyConfigurationChanged(
      long term, long index, RaftConfigurationProto configuration) {
    members().changed(term, index, configuration);
    taker.setMembers(
        configuration.getPeersList().stream()
            .map(peer ->
                Member.describe(
                    peer.getId().toStringUtf8(), peer.getAddress(), peer.getClientAddress()))
            .toList());
  }

  @Override
  public void notifyLeaderChanged(RaftGroupMemberId member, RaftPeerId leader) {
    installer.leaderChanged(leader.toString());
    leaderChanged.run();
  }

  @Override
  public void notifyLeaderReady() {
    leaderChanged.run();
  }

  @Override
  public void notifyLogFailed(Throwable cause, @Nullable LogEntryProto entry) {
    try (var _ = ShardLogContext.during(number)) {
      fatal.logFailed(cause);
    }
  }

  // ---- what this replica does not offer: reads go to the engine, after a barrier

  @Override
  public CompletableFuture<Message> query(Message request) {
    return CompletableFuture.failedFuture(new UnsupportedOperationException("query"));
  }

  @Override
  public CompletableFuture<Message> queryStale(Message request, long minIndex) {
    return CompletableFuture.failedFuture(new UnsupportedOperationException("queryStale"));
  }

  double applySeconds() {
    return applyNanos.sum() / 1e9;
  }

  /** Shows Ratis which snapshot is the newest; it neither writes nor deletes nor sends any. */
  record SnapshotStorage(SnapshotTaker snapshots) implements StateMachineStorage {

    private record NewestSnapshot(TermIndex last) implements SnapshotInfo {
      @Override
      public TermIndex getTermIndex() {
        return last;
      }

      @Override
      public List<FileInfo> getFiles() {
        return List.of();
      }
    }

    @Override
    public void init(RaftStorage raftStorage) {}

    @Override
    public @Nullable SnapshotInfo getLatestSnapshot() {
      return snapshots.newest().map(newest -> new NewestSnapshot(entryOf(newest))).orElse(null);
    }

    @Override
    public void format() {}

    @Override
    public void cleanupOldSnapshots(SnapshotRetentionPolicy policy) {}
  }
}
