package io.rafttsdb.node.usage;

import io.rafttsdb.node.admission.MemoryPool;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.usage.QueryReport.Asked;
import io.rafttsdb.node.usage.QueryReport.Cost;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The queries that clients run on this node, and what those of the last hours cost. Thread-safe.
 */
public final class QueryCosts implements MetricSource {

  private static final long HOUR_MS = Duration.ofHours(1).toMillis();

  /** The number of past hours that are kept, besides the current one. */
  private static final int HOURS = 3;

  /** Above this, the cheaper half of a label's queries in an hour is forgotten. */
  private static final int PER_LABEL_MAX = 400;

  /** Above this many queries in an hour, the label with the most forgets its cheaper ones. */
  private static final int PER_HOUR_MAX = 5 * PER_LABEL_MAX;

  private final InstantSource clock;
  private final Consumer<Cost> observer;

  /** The running queries by id. The server's limit on requests in flight bounds their number. */
  private final Map<String, Run> running = new ConcurrentHashMap<>();

  /**
   * Starts at the current time in milliseconds, so that an id from before a restart names no other
   * query.
   */
  private final AtomicLong ids;

  // Guarded by this.
  private final NavigableMap<Long, Hour> byHour = new TreeMap<>();
  private long count;
  private double seconds;
  private long evicted;

  /** The queries that have ended since this node started. */
  public record Totals(long count, double seconds) {}

  /** The observer is told the cost of each query that ends. */
  public QueryCosts(InstantSource clock, Consumer<Cost> observer) {
    this.observer = observer;
    this.clock = clock;
    this.ids = new AtomicLong(Math.abs(clock.millis()));
  }

  /** Call it, and {@link Run#end}, on the thread whose interrupt ends the query. */
  public Run begin(Asked asked) {
    Run run = new Run(asked);
    running.put(run.id, run);
    return run;
  }

  public final class Run {
    private final String id = Long.toString(ids.incrementAndGet(), Character.MAX_RADIX);
    private final Thread thread = Thread.currentThread();
    private final long startNanos = System.nanoTime();
    private final Asked asked;
    private volatile MemoryPool.@Nullable Share memory;
    private volatile long samples;
    private volatile boolean isCanceled;

    private Run(Asked asked) {
      this.asked = asked;
    }

    public void uses(MemoryPool.Share share) {
      memory = share;
    }

    public void hasRead(long sampleCount) {
      samples = sampleCount;
    }

    public boolean isCanceled() {
      return isCanceled;
    }

    private double seconds() {
      return (System.nanoTime() - startNanos) / 1e9;
    }

    private long memoryBytes() {
      MemoryPool.Share share = memory;
      return share == null ? 0 : share.peakBytes();
    }

    public void end(boolean hasFailed) {
      running.remove(id); // waits for a cancel in progress
      if (isCanceled) {
        boolean _ = Thread.interrupted(); // the thread has yet to send the answer
      }
      double took = seconds();
      add(
          new Cost(
              asked, 1, hasFailed ? 1 : 0, took, took, samples, memoryBytes(), clock.millis()));
    }
  }

  /** False if no such query runs. Its parts on other nodes end when it closes their connections. */
  public boolean cancel(String id) {
    return running.computeIfPresent(
            id,
            (_, run) -> {
              run.isCanceled = true;
              run.thread.interrupt();
              return run;
            })
        != null;
  }

  private synchronized void add(Cost cost) {
    observer.accept(cost);
    count++;
    seconds += cost.seconds();
    evicted += byHour.computeIfAbsent(expire(), _ -> new Hour()).add(cost);
  }

  /** The costs of one hour, kept by label so that one tenant's queries do not evict another's. */
  private static final class Hour {
    final Map<String, Map<Asked, Cost>> byLabel = new HashMap<>();
    private int size;

    /** Returns how many queries were forgotten. */
    int add(Cost cost) {
      Map<Asked, Cost> own =
          byLabel.computeIfAbsent(cost.asked().caller().label(), _ -> new HashMap<>());
      size += own.containsKey(cost.asked()) ? 0 : 1;
      own.merge(cost.asked(), cost, Cost::plus);
      if (own.size() <= PER_LABEL_MAX && size <= PER_HOUR_MAX) {
        return 0;
      }
      Map<Asked, Cost> most = Collections.max(byLabel.values(), Comparator.comparingInt(Map::size));
      List<Cost> kept =
          QueryReport.costliest(most.values(), most.size() / 2).stream()
              .limit(most.size() * 3L / 4)
              .toList();
      int forgotten = most.size() - kept.size();
      most.clear();
      kept.forEach(each -> most.put(each.asked(), each));
      byLabel.values().removeIf(Map::isEmpty);
      size -= forgotten;
      return forgotten;
    }
  }

  /** Drops the hours that are too old or in the future, and returns the current hour. */
  private long expire() {
    long hour = clock.millis() / HOUR_MS;
    byHour.keySet().removeIf(each -> each < hour - HOURS || each > hour + 1);
    return hour;
  }

  private synchronized List<Cost> costs() {
    long _ = expire();
    return byHour.values().stream()
        .flatMap(hour -> hour.byLabel.values().stream())
        .flatMap(costs -> costs.values().stream())
        .toList();
  }

  /** Reports the queries of a user and a label; an empty one matches all. Ids get the prefix. */
  public QueryReport report(String user, String label, String idPrefix) {
    Predicate<Asked> isShown =
        asked ->
            (user.isEmpty() || user.equals(asked.caller().user()))
                && (label.isEmpty() || label.equals(asked.caller().label()));
    return QueryReport.of(
        running.values().stream()
            .filter(run -> isShown.test(run.asked))
            .map(run ->
                new QueryReport.Running(
                    idPrefix + run.id, run.asked, run.seconds(), run.memoryBytes())),
        costs().stream().filter(cost -> isShown.test(cost.asked())),
        List.of());
  }

  public synchronized Totals totals() {
    return new Totals(count, seconds);
  }

  @Override
  public synchronized void collect(MetricSink sink) {
    sink.counter(
        "raft_tsdb_query_costs_evicted_total",
        "Cheap queries whose cost was forgotten to make room for others.",
        evicted);
  }
}
