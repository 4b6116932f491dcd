package io.rafttsdb.jepsen.history;

import io.rafttsdb.jepsen.history.TaggedSeries.Kind;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;

/** A client's request together with the response. Each checker picks the kinds that it knows. */
public sealed interface Action {

  /**
   * A request with one sample for each of a writer's series, all with the same timestamp. A
   * writer's timestamps strictly increase from request to request.
   */
  record WriteBatch(int writer, long timeMs, int series) implements Action {}

  /** A read of all of a writer's series; both ends of the range are included. */
  record ReadBatches(int writer, long fromMs, long toMs, View view, Batches seen)
      implements Action {}

  /**
   * A write to a series that several clients share: accepted if it is the newest sample, otherwise
   * refused. Timestamps are unique per key.
   */
  record WriteRegister(int key, long timeMs) implements Action {}

  /** A read of a register's newest sample. The timestamp is 0 if there is none. */
  record ReadRegister(int key, long timeMs) implements Action {}

  /** A write to a counter that has a single writer. Values strictly increase. */
  record WriteCounter(int key, long value) implements Action {}

  /**
   * A read of a counter from any node's local state, with the token from the client's last
   * response. The value is 0 if nothing was found.
   */
  record ReadCounter(int key, long value) implements Action {}

  /** One of several competing values for the same series and timestamp. The first one wins. */
  record WriteOnce(int key, long value) implements Action {}

  /** A read of the winning value, or 0 if there is none. */
  record ReadOnce(int key, long value) implements Action {}

  /** Samples, in order, from one of the HA senders that write the same series. */
  record WriteHaSender(int sender, List<Long> timesMs) implements Action {

    /** A sender's scrape interval. */
    public static final long RHYTHM_MS = 500;
  }

  /**
   * A node's final view of the senders' series.
   *
   * @param wrong a message for each series or sample that was never written
   */
  record ReadHaPair(List<Long> timesMs, List<String> wrong) implements Action {}

  /** Deletes a series that is no longer written to. */
  record Delete(int key) implements Action {}

  /**
   * A read of which deletable series still exist.
   *
   * @param keys the series that were written before the read began
   */
  record ReadDeleted(Set<Integer> keys, View view, Set<Integer> present) implements Action {}

  /** One sample for each of {@code count} series with consecutive keys, sent or imported. */
  record WriteTagged(Kind kind, int firstKey, int count, long timeMs) implements Action {

    public List<TaggedSeries> series() {
      return IntStream.range(firstKey, firstKey + count)
          .mapToObj(key -> new TaggedSeries(kind, key))
          .toList();
    }

    public boolean has(int key) {
      return key >= firstKey && key < firstKey + count;
    }
  }

  /**
   * A read of all series of a kind, from a time on.
   *
   * @param wrong a message for each sample of a series that should not exist
   */
  record ReadTagged(
      Kind kind, long fromMs, View view, List<TaggedSample> samples, List<String> wrong)
      implements Action {

    @Override
    public String toString() {
      return "ReadTagged["
          + kind
          + " from "
          + fromMs
          + ", "
          + view
          + ": "
          + samples.size()
          + " samples, "
          + wrong.size()
          + " in other series]";
    }
  }

  /** A sample, and the key of the series that it was found in. */
  record TaggedSample(int key, long timeMs, double value) {}

  /** The sample that makes a condition of the {@link AlertRule}s hold from now on. */
  record WriteCondition(int key) implements Action {}

  /**
   * An alert as it arrived at the Alertmanager.
   *
   * @param validMs until it expires, by the Alertmanager's clock; not positive if it is resolved
   */
  record Notified(AlertRule rule, int key, long validMs) implements Action {}

  /** A change of one of the cluster's settings. */
  record ChangeSetting(String name, String value) implements Action {}

  /** What a node's log or metrics say about replicas whose state differs; empty if nothing. */
  record DivergenceReports(List<String> lines) implements Action {}

  /** An observation that must be the same on every node. */
  record Observed(String subject, String value) implements Action {}

  /** A node's use of a resource, and its limit. */
  record Measured(String subject, long value, long max) implements Action {}

  /** The consistency that a read is entitled to. */
  enum View {
    /** Everything that was acknowledged before it began. */
    LINEARIZABLE,
    /** The node's local state, however stale. */
    OWN,
    /** The node's local state after it has caught up: nothing may be missing. */
    SETTLED;

    /** Whether everything acknowledged before the read has to be in it. */
    public boolean isComplete() {
      return this != OWN;
    }

    /** Whether the read was made at the end, after all writes had stopped. */
    public boolean isSettled() {
      return this == SETTLED;
    }
  }

  /** What a read returned of one writer's batches, which are identified by their timestamps. */
  final class Batches {

    public static final Batches NONE = new Batches(new TreeMap<>(), List.of());

    private final long[] timesMs;
    private final int[] series;
    private final List<String> wrong;

    /**
     * @param series for each timestamp found, the number of series with the correct sample
     * @param wrong a message for each sample that was never written or was returned twice
     */
    public Batches(SortedMap<Long, Integer> series, List<String> wrong) {
      this.timesMs = series.keySet().stream().mapToLong(Long::longValue).toArray();
      this.series = series.values().stream().mapToInt(Integer::intValue).toArray();
      this.wrong = List.copyOf(wrong);
    }

    /** The number of series that had a sample at the timestamp. */
    public int at(long timeMs) {
      int place = Arrays.binarySearch(timesMs, timeMs);
      return place < 0 ? 0 : series[place];
    }

    /** The number of distinct timestamps found. */
    public int size() {
      return timesMs.length;
    }

    public List<String> wrong() {
      return wrong;
    }

    @Override
    public String toString() {
      return timesMs.length
          + " batches"
          + (timesMs.length == 0
              ? ""
              : " from " + timesMs[0] + " to " + timesMs[timesMs.length - 1])
          + (wrong.isEmpty() ? "" : ", wrong: " + wrong);
    }
  }
}
