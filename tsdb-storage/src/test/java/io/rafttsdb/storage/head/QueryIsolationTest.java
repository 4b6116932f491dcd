package io.rafttsdb.storage.head;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.api.QueryFailure.QueryOvertaken;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.head.HeadQuerier.SelectedHeadSeries;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.SeriesView;
import io.rafttsdb.testing.Integration;
import io.rafttsdb.testing.Scope;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Readers query while the writer appends. Entry i adds to every series one sample of value i, and
 * now and then creates a series; so a query is right exactly when every series in it has the
 * samples from the one of its birth to that of the query's index.
 */
@Integration
class QueryIsolationTest {

  private static final int SERIES = 50;
  private static final int SERIES_LATER = 100;
  private static final int READERS = 3;
  private static final int CAPTURES = Scope.size(100, 300, 300);

  @TempDir private Path directory;

  /** Entries before the published one of which a query asks the samples. */
  private static final int ENTRIES_BACK = 20;

  /** Enough for full chunks. Quick readers would otherwise be done before any is flushed. */
  private static final int ENTRIES_MIN = 500;

  /** The writer waits for a query so often, lest it runs away from slow readers. */
  private static final int ENTRIES_PER_CAPTURE = 16;

  private Head head = new Head(64, ChunkStore.MEMORY);
  private HeadQuerier reader = new HeadQuerier(head);
  private final AtomicInteger captures = new AtomicInteger();
  private final AtomicInteger readersLeft = new AtomicInteger(READERS);

  @ParameterizedTest
  @CsvSource({"1, IN_MEMORY", "8, IN_MEMORY", "1000, ON_DISK"})
  void everyAnswerIsTheStateAfterItsEntry(int requestsPerEntry, TestChunks chunks)
      throws Exception {
    head = new Head(64, chunks.store(directory.resolve("chunks_head")));
    reader = new HeadQuerier(head);
    head.configure(new Settings(Settings.BLOCK_RANGE_DEFAULT_MS, 0));
    try (ExecutorService threads = Executors.newFixedThreadPool(READERS + 1)) {
      Future<Integer> flushed = threads.submit(this::flushUntilDone);
      List<Future<Integer>> readers = new ArrayList<>();
      for (int i = 0; i < READERS; i++) {
        readers.add(threads.submit(readUntilDone()));
      }
      long entries = 0;
      while (readersLeft.get() > 0) {
        writeEntry(entries, requestsPerEntry);
        entries++;
        if (entries % ENTRIES_PER_CAPTURE == 0) {
          awaitQuery();
        }
      }
      for (Future<Integer> done : readers) {
        assertThat(done.get()).isEqualTo(CAPTURES);
      }
      assertThat(flushed.get() > SERIES).isEqualTo(chunks == TestChunks.ON_DISK);
    }
  }

  private Integer flushUntilDone() throws IOException {
    int flushed = 0;
    while (readersLeft.get() > 0) {
      flushed += head.flushChunks();
      Thread.onSpinWait();
    }
    return flushed + head.flushChunks();
  }

  private void awaitQuery() {
    int before = captures.get();
    while (captures.get() == before && readersLeft.get() > 0) {
      Thread.onSpinWait();
    }
  }

  private void writeEntry(long entry, int requests) {
    int series = seriesAfter(entry);
    int perRequest = Math.max(1, series / requests);
    for (int start = 0; start < series; start += perRequest) {
      SampleBatch.Builder batch = new SampleBatch.Builder();
      for (int i = start; i < Math.min(series, start + perRequest); i++) {
        if (entry == bornAt(i)) {
          batch.series(labels(i));
        } else {
          batch.series(i + 1);
        }
        batch.sample(entry * 1000, entry);
      }
      head.append(batch.build());
    }
    head.publish(entry);
  }

  /** Series 0 to SERIES - 1 are there from entry 0 on, then one comes every 7 entries. */
  private static long bornAt(int series) {
    return series < SERIES ? 0 : (series - SERIES + 1) * 7L;
  }

  private static int seriesAfter(long entry) {
    return SERIES + (int) Math.min(SERIES_LATER, entry / 7);
  }

  private static Labels labels(int series) {
    return Labels.of(
        "__name__", "m", "parity", series % 2 == 0 ? "even" : "odd", "i", String.valueOf(series));
  }

  private Callable<Integer> readUntilDone() {
    return () -> {
      int done = 0;
      try {
        while (done < CAPTURES) {
          try {
            long published = reader.publishedIndex();
            long first = Math.max(0, published - ENTRIES_BACK);
            try (SelectedHeadSeries selected =
                reader.select(selections(first), Integer.MAX_VALUE, BudgetScope.unlimited())) {
              check(selected, first);
            }
            done += published < ENTRIES_MIN ? 0 : 1;
          } catch (QueryOvertaken e) {
            Thread.onSpinWait();
          }
          captures.incrementAndGet();
        }
        return done;
      } finally {
        readersLeft.decrementAndGet();
      }
    };
  }

  private static List<Selection> selections(long firstEntry) {
    List<Matcher> even = List.of(new Matcher(Matcher.Type.EQUAL, "parity", "even"));
    List<Matcher> odd = List.of(new Matcher(Matcher.Type.EQUAL, "parity", "odd"));
    return Stream.of(even, List.<Matcher>of(), odd)
        .map(matchers -> new Selection(matchers, firstEntry * 1000, Long.MAX_VALUE))
        .toList();
  }

  private static void check(SelectedHeadSeries selected, long first) {
    if (selected.index() == Head.NOTHING_PUBLISHED) {
      assertThat(selected.series()).allMatch(List::isEmpty);
      return;
    }
    List<HeadSeriesView> evenAndOdd = new ArrayList<>(selected.series().getFirst());
    evenAndOdd.addAll(selected.series().getLast());
    assertThat(evenAndOdd).hasSize(seriesAfter(selected.index()));
    assertThat(selected.series().get(1)).hasSize(seriesAfter(selected.index()));
    for (List<HeadSeriesView> series : selected.series()) {
      for (SeriesView view : series) {
        long expected = Math.max(first, bornAt(Integer.parseInt(view.labels().get("i"))));
        SampleCursor cursor = view.samples();
        while (cursor.next()) {
          if (cursor.timestampMs() != expected * 1000 || cursor.valueBits() != expected) {
            throw new AssertionError(
                view.labels() + " has " + cursor.timestampMs() + ", expected " + expected * 1000);
          }
          expected++;
        }
        if (expected - 1 != selected.index()) {
          throw new AssertionError(
              view.labels() + " ends with " + (expected - 1) + ", expected " + selected.index());
        }
      }
    }
  }
}
