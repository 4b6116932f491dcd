package io.rafttsdb.node.ingest;

import io.rafttsdb.node.admission.HeadGauge;
import io.rafttsdb.node.admission.HeadGauge.Reservation;
import io.rafttsdb.node.shard.ClusterStore.Proposal;
import io.rafttsdb.node.shard.ClusterStore.Proposer;
import io.rafttsdb.node.shard.RecordedRows;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.Transaction;
import io.rafttsdb.storage.api.Transaction.Outcome;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.SampleBatch;
import java.util.BitSet;
import java.util.concurrent.CompletableFuture;

/**
 * Appends transactions on their shard's leader. The new series that rules record hold room in the
 * Head until their entry is applied or has failed. Those without room are left out, so that the
 * alerts and the other samples are still stored. Thread-safe.
 */
public record TransactionAppender(HeadGauge head) implements Proposer {

  @Override
  public Proposal propose(ShardReplica leader, Transaction transaction) {
    SampleBatch samples = transaction.samples();
    if (samples == null) {
      return new Proposal(leader.proposals().commit(transaction), 0);
    }
    Reservation room = head.newReservation(false);
    try {
      SampleBatch kept = admitted(samples, leader.storage(), room);
      CompletableFuture<Outcome> outcome =
          leader
              .proposals()
              .commit(
                  new Transaction(
                      transaction.conditions(),
                      transaction.changes(),
                      kept.isEmpty() ? null : kept));
      var _ = outcome.whenComplete((_, _) -> room.close());
      return new Proposal(outcome, samples.sampleCount() - kept.sampleCount());
    } catch (RuntimeException e) {
      room.close();
      throw e;
    }
  }

  private static SampleBatch admitted(SampleBatch samples, ShardReader storage, Reservation room) {
    BitSet rows = new BitSet();
    for (int row = 0; row < samples.rowCount(); row++) {
      Labels labels = samples.definition(row);
      int start = samples.sampleStart(row);
      NativeHistogram first = start < samples.sampleEnd(row) ? samples.histogram(start) : null;
      boolean isKnown = storage.refOf(labels) != SampleBatch.NO_REF;
      rows.set(row, isKnown || room.admitRecorded(SliceCost.headBytes(labels, first)));
    }
    return rows.cardinality() == samples.rowCount() ? samples : only(rows, samples);
  }

  private static SampleBatch only(BitSet rows, SampleBatch samples) {
    SampleBatch.Builder kept = new SampleBatch.Builder();
    rows.stream().forEach(row -> RecordedRows.copy(samples, row, kept));
    return kept.build();
  }
}
