package io.rafttsdb.node.query;

import io.rafttsdb.node.http.UserLabel;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.query.QueryEndpoint.Query;
import io.rafttsdb.promql.PromQl;
import io.rafttsdb.promql.value.Annotations;
import io.rafttsdb.promql.value.Annotations.Annotation;
import io.rafttsdb.promql.value.JoinedRanges;
import io.rafttsdb.promql.value.QueryResult;
import io.rafttsdb.promql.value.QueryResult.QueryStats;
import io.rafttsdb.promql.value.Value.Matrix;
import io.rafttsdb.promql.value.Value.Points;
import io.rafttsdb.storage.api.SampleChanges.Mark;
import io.rafttsdb.storage.api.SampleChanges.Unchanged;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.Selection;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Caches the results of range queries. A repeated query, as from a dashboard, is evaluated only at
 * steps that are new or depend on samples that have changed. If there are none, the serialized JSON
 * is cached too. The result is bit for bit that of a full evaluation. Thread-safe.
 */
final class RangeCache implements MetricSource {

  /**
   * The last steps are always evaluated: annotations are taken from them, and differ for a query of
   * a single step.
   */
  private static final int NEW_STEPS_MIN = 2;

  /** One result may use one part in this many of the cache. */
  private static final int RESULT_SHARE = 4;

  /** Generous estimate of a point's size in JSON. */
  private static final int POINT_JSON_BYTES = 48;

  /** A result unused for this long may be evicted to make room for serialized JSON. */
  private static final Duration IDLE_MAX = Duration.ofMinutes(10);

  /** From this step on, a panel shows about a week or more. */
  private static final Duration COARSE_STEP_MIN = Duration.ofMinutes(10);

  /** Memory of a result, excluding its series, query text and annotations. */
  private static final long RESULT_BYTES = 1 << 10;

  /** Memory for each shard beyond the first. */
  private static final long MARK_BYTES = 80;

  private final PromQl engine;
  private final long bytesMax;
  private final ReentrantLock lock = new ReentrantLock();

  // Guarded by lock.
  private final Shelf fine = new Shelf();
  private final Shelf coarse = new Shelf();

  private final LongAdder hits = new LongAdder();
  private final LongAdder partialHits = new LongAdder();
  private final LongAdder misses = new LongAdder();

  /** A size of 0 disables the cache. */
  RangeCache(PromQl engine, long bytesMax) {
    this.engine = engine;
    this.bytesMax = bytesMax;
  }

  /** Results in LRU order. */
  private static final class Shelf {
    private final SequencedMap<Key, Cached> results = new LinkedHashMap<>(16, 0.75f, true);
    private long bytes;

    void evict() {
      bytes -= results.pollFirstEntry().getValue().bytesWithPrinted();
    }
  }

  private Shelf shelfOf(Key key) {
    return key.stepMs < COARSE_STEP_MIN.toMillis() ? fine : coarse;
  }

  /**
   * Results are evicted from here, so each kind is sure of half the cache. In one LRU order, a day
   * of short panels would displace the long ones, which are asked for least and cost most.
   */
  private Shelf fullerShelf() {
    return coarse.bytes > fine.bytes ? coarse : fine;
  }

  /** Shared by queries that differ only in their time range. Push-down rounds sums differently. */
  private record Key(
      String query,
      long stepMs,
      long lookbackMs,
      long subqueryStepMs,
      @Nullable UserLabel label,
      boolean isPushedDown) {}

  /**
   * The answer to a query.
   *
   * @param printed the value in JSON, or null if that is not cached
   * @param holdsAfter if nothing was read, the log index of each shard at which the result is valid
   */
  @SuppressWarnings("ArrayRecordComponent") // passed on, never compared
  record Answer(QueryResult result, byte @Nullable [] printed, List<Long> holdsAfter) {
    static Answer of(QueryResult result) {
      return new Answer(result, null, List.of());
    }
  }

  /**
   * A cached result, with a mark for each shard: only later entries can have changed the result.
   */
  private static final class Cached {
    private final long startMs;
    private final long lastMs;
    private final Matrix matrix;
    private final List<Annotation> warnings;
    private final List<Annotation> infos;
    private final Map<Integer, Mark> marks;
    private final long bytes;

    /** Of all the evaluations that it was joined from together. */
    private final long peakSamples;

    // Guarded by lock: when it was last used, and its value in JSON once the query was repeated.
    private long usedNanos = System.nanoTime();
    private byte @Nullable [] printed;

    Cached(Query query, QueryResult result, Map<Integer, Mark> marks) {
      this.startMs = query.startMs();
      this.lastMs = query.timeMs(query.steps() - 1);
      this.matrix = (Matrix) result.value();
      this.warnings = result.warnings();
      this.infos = result.infos();
      this.marks = marks;
      this.peakSamples = result.stats().peakSamples();
      this.bytes =
          RESULT_BYTES
              + MARK_BYTES * Math.max(0, marks.size() - 1)
              + (long) Character.BYTES * query.text().length()
              + matrix.memoryBytes()
              + bytes(warnings)
              + bytes(infos);
    }

    /** The whole result, with statistics that show no work. */
    QueryResult result(long resultBytes) {
      return new QueryResult(
          matrix, warnings, infos, new QueryStats(new long[0], 0, peakSamples, resultBytes, 0, 0));
    }

    long bytesWithPrinted() {
      return bytes + (printed == null ? 0 : printed.length);
    }

    private static long bytes(List<Annotation> annotations) {
      return annotations.stream().mapToLong(Annotation::memoryBytes).sum();
    }
  }

  /** Evaluates the query's steps in a range, each time on a fresh selection. */
  @FunctionalInterface
  interface Evaluation {
    QueryResult of(long startMs, long endMs);
  }

  /**
   * A result that may have needed more than {@code samplesMax} samples at once is not served or put
   * together from parts. A full evaluation then decides, as it would without the cache.
   */
  Answer evaluate(
      Query query,
      long samplesMax,
      ShardedStorage storage,
      RequestBudget memory,
      Evaluation evaluation) {
    if (bytesMax == 0 || !engine.isDivisible(query.expr(), query.stepMs(), query.within())) {
      return Answer.of(evaluation.of(query.startMs(), query.endMs()));
    }
    Key key =
        new Key(
            query.text(),
            query.stepMs(),
            query.within().lookback().toMillis(),
            query.within().subqueryStep().toMillis(),
            query.label(),
            PushDown.isNeeded(storage));
    Cached found = find(key);
    Cached cached = found == null || found.peakSamples > samplesMax ? null : found;
    if (cached != null) {
      storage.watchChanges(cached.marks, memory);
    }
    if (cached != null && isUnchanged(cached, query, storage)) {
      hits.increment();
      memory.charge(cached.bytes);
      byte[] printed = printed(key, cached, memory);
      long bytes = cached.bytes + (printed == null ? 0 : printed.length);
      return new Answer(cached.result(bytes), printed, storage.indexes());
    }
    QueryResult result =
        cached == null ? null : continued(cached, query, samplesMax, storage, memory, evaluation);
    if (result == null) {
      misses.increment();
      result = evaluation.of(query.startMs(), query.endMs());
    }
    keep(key, query, result, storage.marks()); // of the replicas that the evaluation read
    return Answer.of(result);
  }

  /** Whether the query has the cached steps, and none of their samples has changed. */
  private boolean isUnchanged(Cached cached, Query query, ShardedStorage storage) {
    long last = query.steps() - 1;
    return cached.startMs == query.startMs()
        && cached.lastMs == query.timeMs(last)
        && newestSampleMs(query, last) < storage.changedFromMs();
  }

  /** The result's value in JSON, serialized once; null if the cache has no room for it. */
  private byte @Nullable [] printed(Key key, Cached cached, RequestBudget memory) {
    long points = cached.matrix.series().stream().mapToLong(Points::count).sum();
    long enough = cached.bytes + points * POINT_JSON_BYTES;
    byte[] printed;
    lock.lock();
    try {
      printed = cached.printed;
      if (printed == null && (enough > bytesMax / RESULT_SHARE || !hasRoom(enough))) {
        return null;
      }
    } finally {
      lock.unlock();
    }
    if (printed != null) {
      memory.charge(printed.length);
      return printed;
    }
    printed = ResultJson.print(cached.matrix, memory);
    lock.lock();
    try {
      Shelf shelf = shelfOf(key);
      boolean isThere = cached.equals(shelf.results.get(key)); // there may be a newer one, or none
      if (isThere && cached.printed == null && hasRoom(printed.length)) {
        cached.printed = printed;
        shelf.bytes += printed.length;
      }
    } finally {
      lock.unlock();
    }
    return printed;
  }

  /** Tries to make room by evicting only long unused results. The caller holds the lock. */
  private boolean hasRoom(long wanted) {
    long now = System.nanoTime();
    while (bytes() + wanted > bytesMax) {
      Map.Entry<Key, Cached> oldest = fullerShelf().results.firstEntry();
      if (oldest == null || now - oldest.getValue().usedNanos < IDLE_MAX.toNanos()) {
        return false;
      }
      fullerShelf().evict();
    }
    return true;
  }

  /** Joins the cached steps that are still valid with newly evaluated ones; null if impossible. */
  private @Nullable QueryResult continued(
      Cached cached,
      Query query,
      long samplesMax,
      ShardedStorage storage,
      RequestBudget memory,
      Evaluation evaluation) {
    // After retention at the old end no step counts as unchanged, until the shards are asked more.
    Unchanged known =
        storage.changedFromMs() == Long.MIN_VALUE
            ? storage.unchangedSince(cached.marks, memory)
            : Unchanged.ALL;
    long end = validSteps(cached, query, Math.min(known.beforeMs(), storage.changedFromMs()));
    long first = stepsReading(query, known.afterMs());
    if (first >= end) {
      return null;
    }
    // Late samples may arrive before an evaluation selects its series, or another replica answer.
    long newestMs = newestSampleMs(query, end - 1);
    QueryResult earlier =
        first == 0 ? null : evaluation.of(query.startMs(), query.timeMs(first - 1));
    boolean isValid = newestMs < storage.changedFromMs();
    QueryResult later = evaluation.of(query.timeMs(end), query.endMs());
    isValid &= newestMs < storage.changedFromMs();
    long evaluatedBytes =
        later.stats().resultBytes() + (earlier == null ? 0 : earlier.stats().resultBytes());
    long copiedBytes = (earlier == null ? 1 : 2) * (cached.bytes + evaluatedBytes); // by each join
    memory.charge(copiedBytes);
    QueryResult all =
        isValid
            ? join(cached.result(cached.bytes), query.timeMs(first), later, query.timeMs(end))
            : null;
    if (all != null && earlier != null) {
      all = join(earlier, query.startMs(), all, query.timeMs(first));
    }
    if (all == null || all.stats().peakSamples() > samplesMax) {
      memory.release(evaluatedBytes + copiedBytes);
      return null;
    }
    (end - first + NEW_STEPS_MIN == query.steps() ? hits : partialHits).increment();
    return all;
  }

  /** One result's steps in [startMs, laterMs), and another's from then on; null if impossible. */
  private static @Nullable QueryResult join(
      QueryResult earlier, long startMs, QueryResult later, long laterMs) {
    List<Annotation> warnings =
        Annotations.join(earlier.warnings(), startMs, later.warnings(), laterMs);
    List<Annotation> infos = Annotations.join(earlier.infos(), startMs, later.infos(), laterMs);
    if (warnings == null || infos == null || hasHistograms(earlier) || hasHistograms(later)) {
      return null;
    }
    QueryStats one = earlier.stats();
    QueryStats other = later.stats();
    return new QueryResult(
        JoinedRanges.join((Matrix) earlier.value(), startMs, (Matrix) later.value(), laterMs),
        warnings,
        infos,
        new QueryStats(
            new long[] {
              one.samples() + other.samples()
            }, // a query that shows each step's is not cached
            other.series(),
            one.peakSamples() + other.peakSamples(),
            one.resultBytes() + other.resultBytes(),
            one.preparationNanos() + other.preparationNanos(),
            one.evaluationNanos() + other.evaluationNanos()));
  }

  /** How many leading steps to evaluate again if the samples up to a time have changed. */
  private long stepsReading(Query query, long changedMaxMs) {
    long steps =
        changedMaxMs == Long.MIN_VALUE
            ? 0
            : leading(query.steps(), step -> oldestSampleMs(query, step) <= changedMaxMs);
    return steps == 0 ? 0 : Math.max(steps, NEW_STEPS_MIN);
  }

  /** How many leading steps are cached and read no sample at or after {@code changedFromMs}. */
  private long validSteps(Cached cached, Query query, long changedFromMs) {
    if (query.startMs() < cached.startMs
        || (query.startMs() - cached.startMs) % query.stepMs() != 0) {
      return 0;
    }
    long end =
        Math.min(
            Math.floorDiv(cached.lastMs - query.startMs(), query.stepMs()) + 1,
            query.steps() - NEW_STEPS_MIN);
    return leading(end, step -> newestSampleMs(query, step) < changedFromMs);
  }

  /** How many of the steps pass a test that no step passes after one has failed it. */
  private static long leading(long steps, LongPredicate test) {
    long held = 0;
    long end = steps;
    while (held < end) {
      long step = held + (end - held) / 2;
      if (test.test(step)) {
        held = step + 1;
      } else {
        end = step;
      }
    }
    return held;
  }

  private long oldestSampleMs(Query query, long step) {
    long timeMs = query.timeMs(step);
    return engine.selections(query.expr(), timeMs, timeMs, query.stepMs(), query.within()).stream()
        .mapToLong(Selection::minMs)
        .min()
        .orElse(Long.MAX_VALUE);
  }

  private long newestSampleMs(Query query, long step) {
    return engine.newestSampleMs(query.expr(), query.timeMs(step), query.stepMs(), query.within());
  }

  private static boolean hasHistograms(QueryResult result) {
    return ((Matrix) result.value()).series().stream().anyMatch(Points::hasHistograms);
  }

  private @Nullable Cached find(Key key) {
    lock.lock();
    try {
      Cached found = shelfOf(key).results.get(key);
      if (found != null) {
        found.usedNanos = System.nanoTime();
      }
      return found;
    } finally {
      lock.unlock();
    }
  }

  private void keep(Key key, Query query, QueryResult result, Map<Integer, Mark> marks) {
    Cached made = new Cached(query, result, marks);
    boolean isCacheable =
        query.steps() > NEW_STEPS_MIN
            && made.bytes <= bytesMax / RESULT_SHARE
            && !hasHistograms(result);
    lock.lock();
    try {
      Shelf shelf = shelfOf(key);
      Cached before = isCacheable ? shelf.results.put(key, made) : shelf.results.remove(key);
      shelf.bytes +=
          (isCacheable ? made.bytes : 0) - (before == null ? 0 : before.bytesWithPrinted());
      while (bytes() > bytesMax) {
        fullerShelf().evict();
      }
    } finally {
      lock.unlock();
    }
  }

  long bytes() {
    lock.lock();
    try {
      return fine.bytes + coarse.bytes;
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void collect(MetricSink sink) {
    sink.gauge(
        "raft_tsdb_range_cache_bytes", "Memory used by cached results of range queries.", bytes());
    sink.gauge(
        "raft_tsdb_range_cache_bytes_max",
        "Memory limit of the range query cache (query.cache-bytes-max).",
        bytesMax);
    String name = "raft_tsdb_range_cache_queries_total";
    String help =
        "Range queries by cache result: hit (at most the last two steps were evaluated),"
            + " partial or miss.";
    sink.counter(name, help, hits.sum(), "result", "hit");
    sink.counter(name, help, partialHits.sum(), "result", "partial");
    sink.counter(name, help, misses.sum(), "result", "miss");
  }
}
