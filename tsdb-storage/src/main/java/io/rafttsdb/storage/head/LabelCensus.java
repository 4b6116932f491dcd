package io.rafttsdb.storage.head;

import io.rafttsdb.storage.api.QueryFailure.QueryOvertaken;
import io.rafttsdb.storage.head.Isolation.NotesSince;
import io.rafttsdb.storage.head.Isolation.SeriesCounts;
import io.rafttsdb.storage.index.Refs;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.LabelTally;
import io.rafttsdb.storage.model.Matcher;
import java.util.List;

/**
 * Counts the labels of those series in a {@link Head} that match a selector. The index names the
 * series, and only a portion of them is held at a time.
 */
final class LabelCensus {

  private LabelCensus() {}

  /** Counts in one published state. Only the result stays charged. */
  static LabelTally of(Head head, List<Matcher> matchers, BudgetScope budget) {
    long beforeBytes = budget.usedBytes();
    for (int tries = 0; tries < HeadQuerier.QUERY_TRIES_MAX; tries++) {
      LabelTally tally = new LabelTally(budget);
      try (ChunkLease lease = head.contents.chunks.lease();
          BudgetScope attempt = budget.nested()) {
        if (tryCount(head, matchers, tally, lease, attempt)) {
          return tally;
        }
      }
      budget.shrinkTo(beforeBytes);
    }
    throw new QueryOvertaken(HeadQuerier.QUERY_TRIES_MAX);
  }

  /** Returns false if writes overtook it, or if series were freed meanwhile. */
  private static boolean tryCount(
      Head head, List<Matcher> matchers, LabelTally tally, ChunkLease lease, BudgetScope budget) {
    HeadState state = head.published();
    NotesSince notes = new NotesSince(head.contents.ring, state.ringPosition(), budget);
    Refs refs = head.select(matchers, state.nextRef(), budget);
    for (int from = 0; from < refs.count(); from += SeriesCounts.PORTION_SERIES) {
      int first = from;
      int size = Math.min(SeriesCounts.PORTION_SERIES, refs.count() - from);
      try (BudgetScope portion = budget.nested()) {
        SeriesCounts series = new SeriesCounts(size, i -> refs.get(first + i), portion);
        if (!series.read(head.contents.table, notes)) {
          return false;
        }
        for (int i = 0; i < size; i++) {
          byte[][] labels = series.labelsIfInHead(i, state, lease);
          if (labels != null) {
            for (byte[] label : labels) {
              tally.add(label, 1);
            }
          }
        }
      }
    }
    return head.published().forgottenCount() == state.forgottenCount();
  }
}
