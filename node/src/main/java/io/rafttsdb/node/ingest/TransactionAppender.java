package io.rafttsdb.node.ingest;

import io.rafttsdb.node.admission.HeadGauge;
import io.rafttsdb.node.admission.HeadGauge.Reservation;
import io.rafttsdb.node.admission.LateRoom;
import io.rafttsdb.node.admission.LateRoom.Held;
import io.rafttsdb.node.shard.ClusterStore.Proposal;
import io.rafttsdb.node.shard.ClusterStore.Proposer;
import io.rafttsdb.node.shard.RecordedRows;
import io.rafttsdb.raft.ImportGate.Pass;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.AgeLimit;
import io.rafttsdb.storage.api.QueryFailure;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.Transaction;
import io.rafttsdb.storage.api.Transaction.Outcome;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SampleBatch;
import java.time.Duration;
import java.time.InstantSource;
import java.util.BitSet;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;

/**
 * Appends transactions on their shard's leader. The new series that rules record hold room in the
 * Head until their entry is applied or has failed. Those without room, samples that are too old,
 * and those that might hide an imported value are left out, so that the alerts and the other
 * samples are still stored. Late samples without room fail the transaction, since a retry will find
 * some. Thread-safe.
 */
public record TransactionAppender(HeadGauge head, InstantSource clock) implements Proposer {

  /** Longer than an import holds the gate of a shard that can commit. */
  private static final Duration GATE_WAIT = Duration.ofSeconds(5);

  @Override
  public Proposal propose(ShardReplica leader, Transaction transaction)
      throws TimeoutException, InterruptedException {
    SampleBatch all = transaction.samples();
    if (all == null) {
      return new Proposal(leader.proposals().commit(transaction), 0, 0, 0);
    }
    try (Pass pass = leader.importGate().enter(System.nanoTime() + GATE_WAIT.toNanos())) {
      return propose(leader, transaction, all, pass);
    }
  }

  private Proposal propose(ShardReplica leader, Transaction transaction, SampleBatch all, Pass pass)
      throws TimeoutException {
    SampleBatch samples = withinAgeLimit(all, leader.storage());
    BitSet overImports = leader.storage().inOrderOverImports(samples, clock.millis());
    Optional<BitSet> conflicts = conflictsAmong(samples, overImports, leader.storage());
    SampleBatch fresh = withoutRowsOf(conflicts.orElse(overImports), samples);
    long lateBeforeMs = LateRoom.lateBeforeMs(leader.storage());
    Held late =
        head.late()
            .reserve(leader, lateBytes(fresh, lateBeforeMs, leader.storage()))
            .orElseThrow(() -> new TimeoutException(LateRoom.NO_ROOM));
    Reservation room = head.newReservation(false);
    Runnable release =
        () -> {
          room.close();
          late.close();
        };
    try {
      SampleBatch kept = admitted(fresh, lateBeforeMs, leader.storage(), room);
      Transaction rest =
          new Transaction(
              transaction.conditions(), transaction.changes(), kept.isEmpty() ? null : kept);
      CompletableFuture<Outcome> outcome = pass.append(() -> leader.proposals().commit(rest));
      var _ = outcome.whenComplete((_, _) -> release.run());
      return new Proposal(
          outcome,
          fresh.sampleCount() - kept.sampleCount(),
          all.sampleCount() - samples.sampleCount(),
          conflicts.isPresent() ? 0 : samples.sampleCount() - fresh.sampleCount());
    } catch (RuntimeException e) {
      release.run();
      throw e;
    }
  }

  /** The samples of a row are of one evaluation, so they have the same time. */
  private SampleBatch withinAgeLimit(SampleBatch samples, ShardReader storage) {
    Settings settings = storage.settings();
    if (settings == null) {
      return samples;
    }
    long oldestMs = AgeLimit.oldestMs(settings, Math.min(clock.millis(), storage.stats().maxMs()));
    BitSet rows = new BitSet();
    for (int row = 0; row < samples.rowCount(); row++) {
      int last = samples.sampleEnd(row) - 1;
      rows.set(row, last < samples.sampleStart(row) || samples.timestampMs(last) >= oldestMs);
    }
    return rows.cardinality() == samples.rowCount() ? samples : only(rows, samples);
  }

  /**
   * Empty if a block can't be read. The size of a transaction limits the memory, since only its
   * series are read, a few hundred at a time.
   */
  private static Optional<BitSet> conflictsAmong(
      SampleBatch samples, BitSet overImports, ShardReader storage) {
    try {
      return Optional.of(
          overImports.isEmpty()
              ? overImports
              : storage.conflictsAmong(samples, overImports, RequestBudget.UNLIMITED));
    } catch (QueryFailure _) {
      // Alerts are sent only after their transaction, and must not wait for a block.
      return Optional.empty();
    }
  }

  private static SampleBatch withoutRowsOf(BitSet leftOut, SampleBatch samples) {
    if (leftOut.isEmpty()) {
      return samples;
    }
    BitSet rows = new BitSet();
    for (int row = 0; row < samples.rowCount(); row++) {
      rows.set(row, leftOut.get(samples.sampleStart(row), samples.sampleEnd(row)).isEmpty());
    }
    return only(rows, samples);
  }

  private static long lateBytes(SampleBatch samples, long lateBeforeMs, ShardReader storage) {
    long bytes = 0;
    for (int row = 0; row < samples.rowCount(); row++) {
      long ofRow = 0;
      for (int i = samples.sampleStart(row); i < samples.sampleEnd(row); i++) {
        ofRow +=
            samples.timestampMs(i) < lateBeforeMs ? SliceCost.lateBytes(samples.histogram(i)) : 0;
      }
      Labels labels = samples.definition(row);
      boolean isNew = ofRow > 0 && storage.refOf(labels) == SampleBatch.NO_REF;
      bytes += ofRow + (isNew ? SliceCost.headBytes(labels, null) : 0);
    }
    return bytes;
  }

  private static SampleBatch admitted(
      SampleBatch samples, long lateBeforeMs, ShardReader storage, Reservation room) {
    BitSet rows = new BitSet();
    for (int row = 0; row < samples.rowCount(); row++) {
      Labels labels = samples.definition(row);
      int first = samples.sampleStart(row);
      while (first < samples.sampleEnd(row) && samples.timestampMs(first) < lateBeforeMs) {
        first++;
      }
      rows.set(
          row,
          first == samples.sampleEnd(row)
              || hasSampleInOrder(labels, storage)
              || room.admitRecorded(recordedBytes(labels, samples, first)));
    }
    return rows.cardinality() == samples.rowCount() ? samples : only(rows, samples);
  }

  /**
   * Rules get the last of the room, so each label counts as new to the index, which holds it twice.
   */
  private static long recordedBytes(Labels labels, SampleBatch samples, int first) {
    return SliceCost.expectedBytes(labels, samples.valueBits(first), samples.histogram(first))
        + 2L * labels.canonical().length;
  }

  private static boolean hasSampleInOrder(Labels labels, ShardReader storage) {
    long newestMs = storage.newestMsOf(storage.refOf(labels));
    return newestMs > Long.MIN_VALUE && newestMs >= storage.cutUpToMs();
  }

  private static SampleBatch only(BitSet rows, SampleBatch samples) {
    SampleBatch.Builder kept = new SampleBatch.Builder();
    rows.stream().forEach(row -> RecordedRows.copy(samples, row, kept));
    return kept.build();
  }
}
