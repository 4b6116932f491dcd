package io.rafttsdb.storage.head;

import io.rafttsdb.storage.api.HeadTombstones;
import io.rafttsdb.storage.block.Intervals;
import io.rafttsdb.storage.index.Refs;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.SampleBatch;
import java.util.List;

/** Counts in the {@link HeadDeletes} that were published when it was made. */
public final class PublishedTombstones implements HeadTombstones {

  private final Head head;
  private final HeadState state;

  public PublishedTombstones(Head head) {
    this.head = head;
    this.state = head.published();
  }

  @Override
  public long count() {
    return state.deletes().rows().count;
  }

  @Override
  public long extra(long exceptMinMs) {
    return extra(0, state.deletes().rows().count, exceptMinMs);
  }

  private long extra(int fromRow, int endRow, long exceptMinMs) {
    HeadDeletes.Rows rows = state.deletes().rows();
    long extra = 0;
    long ref = SampleBatch.NO_REF;
    for (int row = fromRow; row < endRow; row++) {
      if (rows.minMs[row] != exceptMinMs) {
        extra += rows.refs[row] == ref ? 1 : 0;
        ref = rows.refs[row];
      }
    }
    return extra;
  }

  @Override
  public long extraOf(Matcher series, long exceptMinMs) {
    if (extra(exceptMinMs) == 0) {
      return 0;
    }
    Refs refs = select(List.of(series));
    HeadDeletes.Rows rows = state.deletes().rows();
    long extra = 0;
    for (int i = 0; i < refs.count(); i++) {
      extra += extra(rows.first(refs.get(i)), rows.first(refs.get(i) + 1), exceptMinMs);
    }
    return extra;
  }

  @Override
  public Growth growthBy(List<Matcher> matchers, long minMs, long maxMs) {
    Refs refs = maxMs < state.floorMs() ? Refs.NONE : select(matchers);
    long added = 0;
    boolean addsExtra = false;
    for (int i = 0; i < refs.count(); i++) {
      Intervals present = state.deletes().of(refs.get(i));
      if (present.ranges().stream()
          .noneMatch(each -> each.minMs() <= maxMs && each.maxMs() >= minMs)) {
        added++;
        addsExtra |= !present.isEmpty();
      }
    }
    return new Growth(added, addsExtra);
  }

  private Refs select(List<Matcher> matchers) {
    return head.select(matchers, state.nextRef(), BudgetScope.unlimited());
  }
}
