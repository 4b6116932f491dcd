package io.rafttsdb.node.read;

import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.http.UserLabel;
import io.rafttsdb.storage.api.QueryFailure.LimitExceeded;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import io.rafttsdb.storage.model.SeriesView;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * The selected series of all shards in the order of their labels, for a single pass. It holds one
 * series of each remote shard at a time, so it can't switch to another replica once it is open: a
 * failure is then thrown as {@link ApiError.Unchecked}. Not thread-safe.
 */
public final class ShardSeriesMerge implements AutoCloseable {

  @FunctionalInterface
  public interface Visitor {
    /** The series must not be kept. */
    void visit(int selection, SeriesView series) throws IOException;
  }

  private final List<ShardAnswer<Cursor>> answers = new ArrayList<>();

  private ShardSeriesMerge() {}

  public static ShardSeriesMerge open(
      ShardSet shards, SelectSeries select, @Nullable UserLabel label, RequestBudget budget) {
    ShardSeriesMerge merge = new ShardSeriesMerge();
    try {
      shards.ask(new Streaming(select), label, budget, merge.answers::add);
      if (merge.answers.stream()
              .flatMapToInt(each -> Arrays.stream(each.result().counts))
              .asLongStream()
              .sum()
          > select.seriesMax()) {
        throw new LimitExceeded(select.seriesMax());
      }
      List<Integer> numbers = shards.numbers();
      for (int i = 0; i < numbers.size(); i++) {
        merge.answers.get(i).result().shard = numbers.get(i);
      }
      return merge;
    } catch (RuntimeException e) {
      merge.close();
      throw e;
    }
  }

  /** Visits one selection after the other. Returns only if every shard's answer was complete. */
  public void forEach(Visitor visitor) throws IOException {
    PriorityQueue<Next> queue =
        new PriorityQueue<>(Comparator.comparingInt(Next::selection).thenComparing(Next::labels));
    answers.forEach(answer -> answer.result().advance(queue));
    for (Next next = queue.poll(); next != null; next = queue.poll()) {
      visitor.visit(next.selection, next.series);
      next.cursor.advance(queue);
    }
  }

  @Override
  public void close() {
    answers.forEach(ShardAnswer::close);
  }

  private record Next(int selection, Labels labels, SeriesView series, Cursor cursor) {}

  /** One shard's series. */
  private abstract static class Cursor {
    final long index;
    final int[] counts;
    int shard;
    private int selection;
    private int position;

    Cursor(long index, int[] counts) {
      this.index = index;
      this.counts = counts;
    }

    /** Called once for each series, in order. */
    abstract SeriesView read(int selection, int position) throws IOException;

    void checkEnd() throws IOException {}

    void close() {}

    void advance(PriorityQueue<Next> queue) {
      while (selection < counts.length && position == counts[selection]) {
        selection++;
        position = 0;
      }
      try {
        if (selection == counts.length) {
          checkEnd();
        } else {
          SeriesView series = read(selection, position++);
          queue.add(new Next(selection, series.labels(), series, this));
        }
      } catch (IOException | IllegalArgumentException e) {
        throw ApiError.unavailable(
                "reading shard "
                    + shard
                    + " from another node failed: "
                    + e.getMessage()
                    + "; try again")
            .unchecked();
      }
    }
  }

  /** The other node runs a plain {@link SelectSeries}; only the reading differs. */
  private record Streaming(SelectSeries select) implements ShardOperation<Cursor> {

    @Override
    public String name() {
      return select.name();
    }

    @Override
    public Cursor run(ShardView shard, RequestBudget budget) {
      SelectedSeries selected = select.run(shard, budget);
      return new Cursor(
          selected.index(), selected.series().stream().mapToInt(List::size).toArray()) {
        @Override
        SeriesView read(int selection, int position) {
          return selected.series().get(selection).get(position);
        }

        @Override
        void close() {
          selected.close();
        }
      };
    }

    @Override
    public void writeRequest(WireWriter out) throws IOException {
      select.writeRequest(out);
    }

    @Override
    public void writeResult(Cursor result, WireWriter out) throws IOException {
      throw new IllegalStateException("the serving node decodes this request as SelectSeries");
    }

    @Override
    public Cursor readResult(WireReader in) throws IOException {
      return new Cursor(in.number(), select.readCounts(in)) {
        private final long emptyBytes = in.budget().usedBytes();

        @Override
        SeriesView read(int selection, int position) throws IOException {
          in.budget().shrinkTo(emptyBytes);
          return SelectSeries.readSeries(select.selections().get(selection), in);
        }

        @Override
        void checkEnd() throws IOException {
          in.end();
        }
      };
    }

    @Override
    public long index(Cursor result) {
      return result.index;
    }

    @Override
    public void close(Cursor result) {
      result.close();
    }

    @Override
    public boolean isStreamed() {
      return true;
    }
  }
}
