package io.rafttsdb.storage.block.merge;

import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SeriesView;
import java.util.List;

/** Selected series read as one, under the given labels. On equal timestamps the first wins. */
public record JoinedSeries(Labels labels, List<SeriesView> series) implements SeriesView {

  @Override
  public SampleCursor samples() {
    return MergeCursor.of(
        series.stream()
            .map(each -> new MergeCursor.Source(each.samples(), Long.MIN_VALUE))
            .toList());
  }

  @Override
  public ChunkStream chunks() {
    if (series.size() == 1) {
      return series.getFirst().chunks();
    }
    return new ReencodedSeries(this).chunks();
  }
}
