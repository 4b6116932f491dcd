package io.rafttsdb.node.read;

import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import io.rafttsdb.storage.model.SeriesView;
import io.rafttsdb.storage.model.SeriesView.ChunkStream;
import io.rafttsdb.storage.model.SeriesView.EncodedChunk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The series of each selection, all from one state. From another node they arrive as compressed
 * chunks without deleted samples, and stay so in memory.
 *
 * @param withChunks false if the caller reads only labels. It then gets no series that lacks a
 *     sample in its range
 */
public record SelectSeries(List<Selection> selections, int seriesMax, boolean withChunks)
    implements ShardOperation<SelectedSeries> {

  static final String NAME = "select";

  /** A series with its list of chunks, and its slots in lists. */
  private static final int SERIES_BYTES = 96;

  /** What a chunk takes beyond what {@link WireReader#bytes} charges. */
  private static final int CHUNK_BYTES = 24;

  /** In place of a chunk's encoding. */
  private static final int NO_MORE_CHUNKS = 0;

  public static SelectSeries readRequest(WireReader in) throws IOException {
    return new SelectSeries(in.selections(), in.count(), in.flag());
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public SelectedSeries run(ShardView shard, RequestBudget budget) {
    return shard.select(withChunks ? selections : Selection.exact(selections), seriesMax, budget);
  }

  @Override
  public void writeRequest(WireWriter out) throws IOException {
    out.selections(selections).number(seriesMax).flag(withChunks);
  }

  @Override
  public void writeResult(SelectedSeries result, WireWriter out) throws IOException {
    out.number(result.index());
    for (List<SeriesView> selected : result.series()) {
      out.number(selected.size());
    }
    for (List<SeriesView> selected : result.series()) {
      for (SeriesView series : selected) {
        writeSeries(series, out);
      }
    }
  }

  @Override
  public SelectedSeries readResult(WireReader in) throws IOException {
    long index = in.number();
    int[] counts = readCounts(in);
    List<List<SeriesView>> all = new ArrayList<>();
    for (int k = 0; k < counts.length; k++) {
      List<SeriesView> selected = new ArrayList<>();
      for (int i = 0; i < counts[k]; i++) {
        selected.add(readSeries(selections.get(k), in));
      }
      all.add(selected);
    }
    return new SelectedSeries(index, all, () -> {});
  }

  /** The number of series in each selection. */
  int[] readCounts(WireReader in) throws IOException {
    in.budget().charge((long) BudgetScope.ENTRY_BYTES * selections.size());
    int[] counts = new int[selections.size()];
    for (int k = 0; k < counts.length; k++) {
      counts[k] = in.count();
    }
    return counts;
  }

  private void writeSeries(SeriesView series, WireWriter out) throws IOException {
    out.labels(series.labels());
    if (withChunks) {
      ChunkStream chunks = series.chunks();
      for (EncodedChunk chunk = chunks.next(); chunk != null; chunk = chunks.next()) {
        out.number(chunk.encoding()).number(chunk.minMs()).number(chunk.maxMs() - chunk.minMs());
        out.bytes(chunk.data());
      }
    }
    out.number(NO_MORE_CHUNKS);
  }

  static SeriesView readSeries(Selection selection, WireReader in) throws IOException {
    in.budget().charge(SERIES_BYTES);
    Labels labels = in.labels();
    List<EncodedChunk> chunks = new ArrayList<>();
    for (int encoding = in.count(); encoding != NO_MORE_CHUNKS; encoding = in.count()) {
      in.budget().charge(CHUNK_BYTES);
      long minMs = in.number();
      chunks.add(new EncodedChunk(encoding, minMs, minMs + in.number(), in.bytes()));
    }
    return ShardReader.ofChunks(labels, chunks, selection);
  }

  @Override
  public long index(SelectedSeries result) {
    return result.index();
  }

  @Override
  public void close(SelectedSeries result) {
    result.close();
  }
}
