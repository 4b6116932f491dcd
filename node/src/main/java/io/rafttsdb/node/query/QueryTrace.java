package io.rafttsdb.node.query;

import io.rafttsdb.node.api.PrometheusApi;
import io.rafttsdb.node.http.Caller;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.read.SelectSeries;
import io.rafttsdb.promql.SeriesSource;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SampleCursor.FloatRun;
import io.rafttsdb.storage.model.SampleKind;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import io.rafttsdb.storage.model.SeriesView;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;

/**
 * Gives a query its series, selector by selector, and measures what each shard takes to find and to
 * decode them.
 */
final class QueryTrace implements SeriesSource {

  private static final int SERIES_BYTES = 64;
  private static final int PART_BYTES = 1 << 10;
  private static final int SELECTOR_CHARS_MAX = 300;

  private final ShardedStorage.Querier querier;
  private final Reads.Read read;
  private final long waitedNanos;
  private final List<Part> parts = new ArrayList<>();

  /** One selector in one shard. Several threads may decode at once. */
  private record Part(
      String selector, int shard, int series, long findingNanos, LongAdder decodingNanos) {}

  QueryTrace(ShardedStorage.Querier querier, Reads.Read read) {
    this.querier = querier;
    this.read = read;
    this.waitedNanos = read.budget().deadline().elapsedNanos();
  }

  @Override
  public List<List<SeriesView>> select(List<Selection> selections) {
    return selections.stream().map(this::selectOne).toList();
  }

  private List<SeriesView> selectOne(Selection selection) {

    List<SelectedSeries> ofShards =
        querier.ask(
            new SelectSeries(List.of(selection), ShardedStorage.Querier.SERIES_MAX, true),
            found -> found.series().getFirst().size());
    String selector =
        Caller.shortened(
            selection.matchers().stream()
                .map(Matcher::toString)
                .collect(Collectors.joining(", ", "{", "}")),
            SELECTOR_CHARS_MAX);
    List<SeriesView> all = new ArrayList<>();
    for (int i = 0; i < ofShards.size(); i++) {
      List<SeriesView> found = ofShards.get(i).series().getFirst();
      read.budget().charge(PART_BYTES + (long) SERIES_BYTES * found.size());
      int shard = read.storage().shardNumbers().get(i);
      Part part =
          new Part(
              selector, shard, found.size(), read.storage().answerNanos(shard), new LongAdder());
      parts.add(part);
      found.forEach(series -> all.add(new TimedSeries(series, part)));
    }
    all.sort(Comparator.comparing(SeriesView::labels));
    return all;
  }

  HttpReply reply() {
    long totalNanos = read.budget().deadline().elapsedNanos();
    return PrometheusApi.success(json -> {
      json.open()
          .field("totalNanos", totalNanos)
          .field("waitingNanos", waitedNanos)
          .field("memoryBytes", read.budget().memory().peakBytes());
      json.key("parts")
          .array(
              parts,
              part ->
                  json.open()
                      .field("selector", part.selector)
                      .field("shard", part.shard)
                      .field("series", part.series)
                      .field("findingNanos", part.findingNanos)
                      .field("decodingNanos", part.decodingNanos.sum())
                      .close());
      json.close();
    });
  }

  private record TimedSeries(SeriesView series, Part part) implements SeriesView {
    @Override
    public Labels labels() {
      return series.labels();
    }

    @Override
    public SampleCursor samples() {
      long startNanos = System.nanoTime();
      SampleCursor cursor = series.samples();
      part.decodingNanos.add(System.nanoTime() - startNanos);
      return new TimedCursor(cursor, part);
    }
  }

  private record TimedCursor(SampleCursor cursor, Part part) implements SampleCursor {
    @Override
    public boolean next() {
      return moved(System.nanoTime(), cursor.next());
    }

    @Override
    public boolean seek(long timestampMs) {
      return moved(System.nanoTime(), cursor.seek(timestampMs));
    }

    @Override
    public boolean addTo(FloatRun run, long maxMs) {
      return moved(System.nanoTime(), cursor.addTo(run, maxMs));
    }

    private boolean moved(long startNanos, boolean isOnSample) {
      part.decodingNanos.add(System.nanoTime() - startNanos);
      return isOnSample;
    }

    @Override
    public long timestampMs() {
      return cursor.timestampMs();
    }

    @Override
    public long valueBits() {
      return cursor.valueBits();
    }

    @Override
    public SampleKind kind() {
      return cursor.kind();
    }

    @Override
    public NativeHistogram histogram() {
      return cursor.histogram();
    }
  }
}
