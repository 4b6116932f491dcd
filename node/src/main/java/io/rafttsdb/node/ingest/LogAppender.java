package io.rafttsdb.node.ingest;

import io.rafttsdb.node.admission.ComingRoom;
import io.rafttsdb.node.admission.HeadGauge;
import io.rafttsdb.node.admission.HeadGauge.Reservation;
import io.rafttsdb.node.admission.HeadGauge.RoomReserved;
import io.rafttsdb.node.admission.LateRoom;
import io.rafttsdb.node.admission.LateRoom.Held;
import io.rafttsdb.node.ingest.RequestBody.Place;
import io.rafttsdb.node.ingest.RequestDecoder.Allowance;
import io.rafttsdb.node.ingest.RequestDecoder.Naming;
import io.rafttsdb.node.ingest.WriteReply.Written;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.ImportGate;
import io.rafttsdb.raft.ReplicaFailure;
import io.rafttsdb.raft.ReplicaFailure.TooLarge;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.raft.admission.Urgency;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.AppendResult;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.QueryFailure;
import io.rafttsdb.storage.api.Refusal;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Ulid;
import java.time.Duration;
import java.time.InstantSource;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Decodes a request on its shard's leader and appends it to the log. Each slice holds its memory,
 * and room in the Head for its new series, from decoding until its entry is applied or has failed.
 * Thread-safe.
 */
final class LogAppender {

  /** How far ahead of this node's clock a sample may be, as in Prometheus. */
  static final Duration FUTURE_MAX = Duration.ofMinutes(10);

  /** Extra wait after the deadline for an entry that is in the log, since its outcome is near. */
  static final Duration GRACE = Duration.ofMillis(500);

  /** The wait for other entries that have reserved the rest of the Head. */
  private static final Duration RESERVED_PAUSE = Duration.ofMillis(100);

  /** The longest wait for room for the late samples of one slice. */
  private static final Duration LATE_WAIT = Duration.ofSeconds(2);

  /** Reserved per byte of a message before it is decoded; more is charged as needed. */
  private static final int DECODING_FACTOR = 2;

  /** Reserved for a comparison with blocks; more is charged as needed. */
  private static final int COMPARISON_BYTES = 512 << 10;

  // A request with so many samples of this age comes from a sender that is catching up.
  private static final int BACKLOG_SAMPLES = 400;
  private static final Duration BACKLOG_AGE = Duration.ofMinutes(1);

  private static final AppendResult NOTHING_APPENDED = new AppendResult.Applied(0, 0, 0, List.of());

  private final ShardTable table;
  private final InstantSource clock;
  private final HeadGauge head;
  private final WriteMemory memory;
  private final BlockingQueue<RequestDecoder> decoders;

  LogAppender(
      ShardTable table,
      InstantSource clock,
      HeadGauge head,
      WriteMemory memory,
      BlockingQueue<RequestDecoder> decoders) {
    this.table = table;
    this.clock = clock;
    this.head = head;
    this.memory = memory;
    this.decoders = decoders;
  }

  /**
   * A request to store.
   *
   * @param beganWhileFull whether it is one of the few that a full Head admits
   */
  private record Write(
      ShardReplica replica, RequestBody body, long deadlineNanos, boolean beganWhileFull) {}

  /**
   * One attempt to append a slice. Its refusals count only if the append succeeds.
   *
   * @param mayCopy whether its memory suffices for a copy without the conflicts with imports
   */
  private record Attempt(
      RequestBody.Slice slice,
      boolean mayCopy,
      Refusals refusals,
      WriteBudget budget,
      Reservation series,
      Held late) {

    Attempt holding(Held room) {
      return new Attempt(slice, mayCopy, refusals, budget, series, room);
    }

    void notePositions(AppendResult.Applied judged) {
      SampleOrigins origins = slice.origins();
      if (origins != null) {
        for (AppendResult.Refused each : judged.refused()) {
          if (refusals.recalled().isReported(each.sample())) {
            refusals
                .positions()
                .add(
                    origins.positionOf(each.sample()),
                    each.reason().words(),
                    Refusals.reasonOf(each));
          }
        }
      }
    }

    /** Whether samples were left out because of what this replica has applied. */
    boolean reliesOnState() {
      return refusals.haveNewSeries() || refusals.haveOtherOwner() || refusals.duplicates() > 0;
    }

    void release() {
      late.close();
      series.close();
      budget.close();
    }

    /** For an attempt that is not appended. A request that holds memory must not wait for more. */
    void abandon() {
      series.giveBackAdmission();
      release();
    }
  }

  /**
   * Stores all samples that are not refused, in one log entry or, if they don't fit, in several.
   * These are appended one at a time: if one were lost and the next stored, the retry would be out
   * of order for series that are in both. Each slice is decoded just before its append, so a
   * request holds at most one entry's memory, and no decoder while it waits for the log. After an
   * exception the sender retries the whole request, which is idempotent.
   */
  WriteReply store(ShardReplica replica, RequestBody body, long deadlineNanos)
      throws BadRequest, ReplicaFailure, TimeoutException, InterruptedException {
    if (replica.storage().settings() == null) { // decoding needs the replica label
      throw new TimeoutException(
          "the cluster has no settings yet because it is still starting; try again later");
    }
    Write write = new Write(replica, body, deadlineNanos, head.throttlesAll());
    Refusals refusals = new Refusals();
    Written written = Written.NOTHING;
    Place place = Place.START;
    Naming naming = Naming.BY_REF;
    boolean isChecked = false;
    boolean hasStoredLate = false;
    boolean hasItsTurn = write.beganWhileFull;
    while (true) {
      boolean wasCutting = ComingRoom.isCutting(replica);
      Attempt attempt = decode(write, place, naming);
      if (!isChecked) {
        Place next = attempt.slice.next();
        isChecked = true;
        if (next != null) {
          attempt.abandon();
          checkSyntax(write, next);
          continue;
        }
      }
      if (!hasItsTurn && head.isThrottled(attempt.slice.batch(), replica.storage())) {
        takeTurn(attempt, write);
        hasItsTurn = true;
      }
      attempt = withRoomForLate(attempt, write, place, naming, hasStoredLate);
      Place next = attempt.slice.next();
      try {
        switch (append(attempt, write)) {
          case AppendResult.Applied applied -> {
            SampleBatch batch = attempt.slice.batch();
            AppendResult.Applied judged = ReplicaDeltas.refuse(applied, batch, replica.storage());
            // Without samples, nothing in the log has met a seal that came after decoding. The
            // children may need the samples that were left out, as their owner may have failed.
            if (batch.sampleCount() == 0
                && attempt.reliesOnState()
                && replica.storage().isSealedOrReleased()) {
              throw BadRequest.sealed();
            }
            // The admitted series are stored first: they make the Head large, and so bring the cut.
            long refusedMs = attempt.refusals.oldestWithoutRoomMs();
            if (attempt.refusals.haveNewSeries()
                && head.coming().isWorthRetrying(replica, refusedMs, clock.millis(), wasCutting)) {
              throw new TimeoutException(ComingRoom.NO_ROOM_YET);
            }
            attempt.refusals.addAll(judged, batch, replica.storage());
            attempt.notePositions(judged);
            attempt.refusals.byReplica().count();
            attempt.series.countRefused();
            refusals.addAll(attempt.refusals);
            written = written.plus(Written.of(judged, batch, attempt.refusals.recalled()));
            if (next == null) {
              return WriteReply.stored(refusals, written.plus(refusals.leftOut()));
            }
            hasStoredLate |= attempt.slice.lateBytes() > 0;
            place = next;
            naming = Naming.BY_REF;
          }
          case AppendResult.UnknownRef(long ref) -> {
            if (naming == Naming.BY_LABELS) {
              throw new IllegalStateException("a batch without refs has the unknown ref " + ref);
            }
            // A series was removed between lookup and apply. Recreate it from its labels.
            naming = Naming.BY_LABELS;
            attempt.series.giveBackAdmission();
          }
          case AppendResult.WrongLabels _ ->
              throw new TimeoutException("this node's series changed during the request; retry it");
          case AppendResult.Sealed _ -> throw BadRequest.sealed();
          case AppendResult.NoSettings _ ->
              throw new TimeoutException(
                  "the cluster has no settings yet because it is still starting; try again later");
        }
      } catch (TooLarge e) {
        attempt.series.giveBackAdmission();
        place = halved(place, attempt.slice, e);
      }
    }
  }

  private void takeTurn(Attempt attempt, Write write) throws TimeoutException {
    Optional<Refusal> refusal = head.throttle(write.body.isRestricted());
    if (refusal.isPresent()) {
      attempt.abandon();
      throw new TimeoutException(refusal.get().reason());
    }
  }

  /**
   * Returns the attempt, or a later one at the same place, with room for its late samples. It waits
   * only in the first half of the request's time, so that the rest suffices to store all slices.
   */
  private Attempt withRoomForLate(
      Attempt first, Write write, Place place, Naming naming, boolean mayOverdraw)
      throws BadRequest, TimeoutException, InterruptedException {
    LateRoom room = head.late();
    long nowNanos = System.nanoTime();
    long spareNanos = write.deadlineNanos - nowNanos - WriteEndpoint.DEADLINE.toNanos() / 2;
    long untilNanos = nowNanos + Math.min(LATE_WAIT.toNanos(), spareNanos);
    boolean isLastTry = false;
    for (Attempt attempt = first; ; attempt = decode(write, place, naming)) {
      long bytes = attempt.slice.lateBytes();
      Optional<Held> held = room.reserve(write.replica, bytes);
      if (held.isEmpty() && isLastTry) {
        held = room.overdraw(write.replica, bytes);
      }
      if (held.isPresent()) {
        return attempt.holding(held.get());
      }
      attempt.abandon();
      if (isLastTry || !room.await(write.replica, untilNanos)) {
        if (isLastTry || !mayOverdraw) {
          throw new TimeoutException(LateRoom.NO_ROOM);
        }
        isLastTry = true;
      }
    }
  }

  /** Half as much, after a slice turned out larger in the log than estimated. */
  private static Place halved(Place place, RequestBody.Slice slice, TooLarge failure)
      throws TooLarge {
    int bytesMax = Math.min(place.bytesMax(), slice.bytes()) / 2;
    if (bytesMax == 0) {
      throw failure; // a single item, which RequestDecoder accepts only if it fits
    }
    return place.withBytesMax(bytesMax);
  }

  /** Decodes the rest of a request, so that a malformed one is refused before any is stored. */
  private void checkSyntax(Write write, Place first)
      throws BadRequest, TimeoutException, InterruptedException {
    for (@Nullable Place rest = first; rest != null; ) {
      Place place = rest;
      try (WriteBudget budget = memory.forSlice(write.deadlineNanos)) {
        Allowance allowance = new Allowance(budget, (_, _) -> Optional.empty());
        rest =
            budget
                .run(
                    expectedBytes(write),
                    () -> decode(write, place, Naming.BY_REF, new Refusals(), allowance))
                .next();
      }
    }
  }

  private static long expectedBytes(Write write) {
    return 2L * BudgetScope.STEP_BYTES + (long) DECODING_FACTOR * write.body.decodedLength();
  }

  /** The caller must release the result. */
  private Attempt decode(Write write, Place place, Naming naming)
      throws BadRequest, TimeoutException, InterruptedException {
    while (true) {
      WriteBudget budget = memory.forSlice(write.deadlineNanos);
      try {
        return budget.run(expectedBytes(write), () -> attempt(write, place, naming, budget));
      } catch (RoomReserved e) {
        budget.close();
        if (write.deadlineNanos - System.nanoTime() <= RESERVED_PAUSE.toNanos()) {
          throw new TimeoutException(e.getMessage());
        }
        Pause.of(RESERVED_PAUSE);
      } catch (BadRequest | TimeoutException | InterruptedException | RuntimeException | Error e) {
        budget.close();
        throw e;
      }
    }
  }

  private Attempt attempt(Write write, Place place, Naming naming, WriteBudget budget)
      throws BadRequest, TimeoutException, InterruptedException {
    // Existing series grow too. The Head may have filled up while this slice waited for its turn.
    if (!write.beganWhileFull) {
      Optional<Refusal> refusal = head.refusal(write.body.isRestricted());
      if (refusal.isPresent()) {
        throw new TimeoutException(refusal.get().reason());
      }
    }
    Refusals refusals = new Refusals();
    Reservation series = head.newReservation(write.body.isRestricted());
    try {
      RequestBody.Slice slice =
          decode(write, place, naming, refusals, new Allowance(budget, series::admit));
      boolean mayCopy =
          !write.replica.storage().inOrderOverImports(slice.batch(), clock.millis()).isEmpty();
      if (mayCopy) {
        // For a copy without the conflicts. Only here can the request still wait for memory.
        budget.charge((long) SliceCost.MEMORY_PER_LOG_BYTE * slice.bytes());
      }
      budget.keepUsedPlus(0);
      return new Attempt(slice, mayCopy, refusals, budget, series, Held.NOTHING);
    } catch (BadRequest | TimeoutException | InterruptedException | RuntimeException | Error e) {
      series.giveBackAdmission();
      series.close();
      throw e;
    }
  }

  private RequestBody.Slice decode(
      Write write, Place place, Naming naming, Refusals refusals, Allowance allowance)
      throws BadRequest, TimeoutException, InterruptedException {
    RequestDecoder decoder = take(decoders, write.deadlineNanos);
    try {
      long maxMs = clock.millis() + FUTURE_MAX.toMillis();
      Piece piece = piece(write.replica);
      return decoder.decode(
          write.body, place, write.replica.storage(), maxMs, naming, piece, refusals, allowance);
    } finally {
      decoders.add(decoder.recycled());
    }
  }

  /**
   * The series that a shard accepts now; null if none. A child of a split knows its own piece, and
   * that of any other shard is the same in every table that lists it.
   */
  private @Nullable Piece piece(ShardReplica replica) throws TimeoutException {
    if (replica.storage().isSealedOrReleased()) {
      return null;
    }
    return replica
        .storage()
        .manifest()
        .piece()
        .or(() -> table.current().routes().pieceOf(replica.shard()))
        .orElseThrow(() ->
            new TimeoutException("this node is restarting or catching up; retry the request"));
  }

  static <T> T take(BlockingQueue<T> free, long deadlineNanos)
      throws TimeoutException, InterruptedException {
    T taken = free.poll(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
    if (taken == null) {
      throw new TimeoutException(
          "too many requests are waiting to be decoded, so this write can't finish"
              + " within the limit of "
              + WriteEndpoint.DEADLINE.toSeconds()
              + " s: try again later");
    }
    return taken;
  }

  /** Releases the attempt when its entry has an outcome, which may be after this has timed out. */
  private AppendResult append(Attempt attempt, Write write)
      throws BadRequest, ReplicaFailure, TimeoutException, InterruptedException {
    SampleBatch batch = attempt.slice.batch();
    if (batch.isEmpty()) {
      attempt.release();
      if (attempt.reliesOnState()) {
        confirmLeadership(write.replica, write.deadlineNanos);
      }
      return NOTHING_APPENDED;
    }
    CompletableFuture<AppendResult> result = null;
    try (ImportGate.Pass pass = write.replica.importGate().enter(write.deadlineNanos)) {
      Optional<Ulid> missing = write.replica.storage().missingBlockFor(batch);
      if (missing.isPresent()) {
        throw unreadable(missing.get());
      }
      BitSet conflicts = conflictsWithImports(attempt, write);
      SampleBatch kept = conflicts.isEmpty() ? batch : batch.without(conflicts);
      Urgency urgency = isOfBacklog(batch) ? Urgency.AT_ONCE : write.body.urgency();
      result = pass.append(() -> write.replica.append(kept, urgency, write.deadlineNanos));
      AppendResult outcome = await(result, write);
      if (outcome instanceof AppendResult.Applied applied && !applied.unordered().isEmpty()) {
        outcome = comparedWithEarlierValues(applied, kept, write);
      }
      return outcome instanceof AppendResult.Applied applied && !conflicts.isEmpty()
          ? applied.withLeftOut(batch, conflicts)
          : outcome;
    } finally {
      if (result == null) {
        attempt.abandon();
      } else {
        var _ = result.whenComplete((_, _) -> attempt.release());
      }
    }
  }

  private static AppendResult await(CompletableFuture<AppendResult> result, Write write)
      throws ReplicaFailure, TimeoutException, InterruptedException {
    try {
      return ReplicaFailure.await(result, GRACE.plusNanos(write.deadlineNanos - System.nanoTime()));
    } catch (TimeoutException e) {
      throw new TimeoutException(
          "timed out waiting for a majority to confirm the samples; they may have been"
              + " stored, and retrying is safe");
    }
  }

  /** A sample in order wins over all blocks, so a second value must stay out of the log. */
  private BitSet conflictsWithImports(Attempt attempt, Write write)
      throws BadRequest, TimeoutException, InterruptedException {
    ShardReader storage = write.replica.storage();
    SampleBatch batch = attempt.slice.batch();
    BitSet samples = storage.inOrderOverImports(batch, clock.millis());
    if (samples.isEmpty()) {
      return samples;
    }
    BitSet conflicts = compare(write, budget -> storage.conflictsAmong(batch, samples, budget));
    if (!conflicts.isEmpty() && !attempt.mayCopy) {
      throw new TimeoutException(
          "an import has just added other values for samples of this request; retry it");
    }
    return conflicts;
  }

  /** A sample is acknowledged only if no block has another value for its time. */
  private AppendResult comparedWithEarlierValues(
      AppendResult.Applied applied, SampleBatch batch, Write write)
      throws BadRequest, TimeoutException, InterruptedException {
    ShardReader storage = write.replica.storage();
    AppendResult compared =
        compare(write, budget -> storage.compareWithEarlierValues(batch, applied, budget));
    return storage.isReleased() ? new AppendResult.Sealed() : compared; // it may have seen nothing
  }

  private <T> T compare(Write write, Function<WriteBudget, T> comparison)
      throws BadRequest, TimeoutException, InterruptedException {
    try (WriteBudget budget = memory.forComparison(write.deadlineNanos)) {
      return budget.run(COMPARISON_BYTES, () -> comparison.apply(budget));
    } catch (QueryFailure.MissingBlock e) {
      throw unreadable(e.ulid());
    } catch (QueryFailure e) {
      throw new TimeoutException(
          "can't compare the old samples of this request with the stored ones now, and retrying is safe: "
              + e.getMessage());
    }
  }

  private static TimeoutException unreadable(Ulid block) {
    return new TimeoutException(
        "can't compare the old samples of this request with block "
            + block
            + ", which the leader can't read now. Retrying is safe, and succeeds once it has the"
            + " block again, or once `raft-tsdb move-leader` has made a node lead that has it. If"
            + " `raft-tsdb drop-block` lists the block as lost, import a backup that has it, or"
            + " drop it");
  }

  /** Such a sender waits for each answer, even if it is too far away to seem back to back. */
  private boolean isOfBacklog(SampleBatch batch) {
    return batch.sampleCount() * table.shardCount() >= BACKLOG_SAMPLES
        && batch.timestampMs(batch.sampleCount() - 1) < clock.millis() - BACKLOG_AGE.toMillis();
  }

  /**
   * An empty batch skips the append, which would have detected a lost leadership. A newer leader
   * may know the series that are new here, or lack the owner's samples that made ours duplicates.
   */
  private static void confirmLeadership(ShardReplica replica, long deadlineNanos)
      throws ReplicaFailure, TimeoutException, InterruptedException {
    long leftNanos = Math.max(0, deadlineNanos - System.nanoTime());
    long _ = replica.awaitReadable(Duration.ofNanos(leftNanos));
    if (!replica.isLeader()) {
      throw new TimeoutException("this node is no longer the leader; retry the request");
    }
    if (!replica.takesWrites()) {
      throw new TimeoutException("the leader is not ready yet");
    }
  }
}
