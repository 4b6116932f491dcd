package io.rafttsdb.storage.head;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.storage.api.TenantSettings;
import io.rafttsdb.storage.file.DiskOutput;
import io.rafttsdb.storage.file.FileScanner;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Exemplar;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.SelectedExemplars.SeriesExemplars;
import io.rafttsdb.storage.model.SeriesExemplar;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A FIFO of the newest exemplars of all series: once it is full, each new one evicts the oldest,
 * whatever its series. A tenant that has reached its own limit evicts its own oldest instead.
 * Exemplars outlive their series in the Head, and only deletes and retention filters remove them
 * early. So they are keyed by labels, not by ref, and a cut can ignore them.
 *
 * <p>The rules are Prometheus's, checked in apply, except that exemplars with equal time and value
 * are ordered by their label bytes: Prometheus compares hashes, which depend on its build.
 *
 * <p>The contents depend only on what was stored. The limits are part of the format: changing one
 * would make replicas diverge.
 *
 * <p>Owned by the apply thread; readers get an {@link ExemplarSlice}.
 */
final class ExemplarBuffer {

  /** In an image, replaces the series number for a series that has not appeared yet. */
  private static final int NEW_SERIES = 0;

  /** For all shards that share it. */
  static final int EXEMPLARS_MAX = TenantSettings.ALL_EXEMPLARS_MAX;

  static final long BYTES_MAX = 64 << 20;

  /** Accounted memory of an exemplar without its labels: objects and an array slot. */
  private static final int EXEMPLAR_BYTES = 112;

  /** Accounted memory of a series with exemplars, without its labels. */
  private static final int SERIES_BYTES = 144;

  /**
   * Evicted exemplars are let go when they take one part in this many of the retained ones' memory.
   */
  private static final int SLACK_SHARE = 8;

  enum Verdict {
    STORED,
    /** Equal to the newest of its series; nothing changed. */
    REPEATED,
    /** Sorts before the newest of its series. */
    OUT_OF_ORDER,
    /** Its labels have too many characters. */
    TOO_LONG
  }

  private static final class SeriesEntry {
    final Labels labels;
    Exemplar newest;
    int count;

    /** Null without tenants. */
    @Nullable TenantQueue tenant;

    SeriesEntry(Labels labels, Exemplar newest) {
      this.labels = labels;
      this.newest = newest;
    }
  }

  /** The retained exemplars of a tenant, oldest first. Those of no tenant have one too. */
  private static final class TenantQueue {
    final String name;
    @Nullable Entry oldest;
    @Nullable Entry newest;
    int count;
    long bytes;

    TenantQueue(String name) {
      this.name = name;
    }
  }

  /** All retained exemplars of a series share one labels object. */
  private static final class Entry {
    final Labels series;
    final Exemplar exemplar;

    /** The number of evictions before its own. Slices from until then still have it. */
    volatile long evictedAfter = Long.MAX_VALUE;

    @Nullable Entry nextOfTenant;

    Entry(Labels series, Exemplar exemplar) {
      this.series = series;
      this.exemplar = exemplar;
    }

    boolean isRetained() {
      return evictedAfter == Long.MAX_VALUE;
    }
  }

  private record Share(int count, long bytes) {}

  private final int countMax;
  private final long bytesMax;
  private final Map<Labels, SeriesEntry> series = new HashMap<>();

  /** Follows from the entries and the label, so no image has it. */
  private final Map<String, TenantQueue> queues = new HashMap<>();

  private String queuedLabel = "";

  /** What all queues are known to keep to. */
  private @Nullable Share enforced;

  /**
   * In order of storing, with evicted ones among them. Slices share it, so it is only appended to.
   */
  private Entry[] entries = new Entry[0];

  private int start;
  private int end;
  private int count;
  private long bytes;
  private long evictions;
  private long evictedBytes;

  ExemplarBuffer() {
    this(EXEMPLARS_MAX, BYTES_MAX);
  }

  ExemplarBuffer(int countMax, long bytesMax) {
    this.countMax = countMax;
    this.bytesMax = bytesMax;
  }

  /** Within the whole limit, which is all that an image has to keep to. */
  Verdict add(Labels labels, Exemplar exemplar) {
    return add(labels, exemplar, 1, TenantSettings.NONE);
  }

  /** Storing an exemplar evicts all that exceeds the share of one among so many shards. */
  Verdict add(Labels labels, Exemplar exemplar, int shards, TenantSettings tenants) {
    if (exemplar.isTooLong()) {
      return Verdict.TOO_LONG;
    }
    if (!tenants.label().equals(queuedLabel)) {
      queueAll(tenants);
    }
    SeriesEntry kept = series.get(labels);
    if (kept != null) {
      int order = Exemplar.ORDER.compare(exemplar, kept.newest);
      if (order <= 0) {
        return order == 0 ? Verdict.REPEATED : Verdict.OUT_OF_ORDER;
      }
      kept.newest = exemplar;
    } else {
      kept = new SeriesEntry(labels, exemplar);
      series.put(labels, kept);
      bytes += seriesBytes(labels);
    }
    kept.count++;
    Entry entry = new Entry(kept.labels, exemplar);
    if (end == entries.length) {
      compact();
    }
    entries[end++] = entry;
    count++;
    bytes += exemplarBytes(exemplar);
    if (tenants.isOn()) {
      TenantQueue own = enqueue(entry, kept, tenants);
      Share share =
          new Share(
              tenants.exemplarsMax() / shards,
              bytesMax / countMax * tenants.exemplarsMax() / shards);
      if (!share.equals(enforced)) { // or a silent tenant would keep the room of others
        queues.values().forEach(each -> trim(each, share));
        enforced = share;
      }
      trim(own, share);
    }
    while (count > 1 && (count > countMax / shards || bytes > bytesMax / shards)) {
      Entry oldest = entries[start++];
      if (oldest.isRetained()) {
        evict(oldest);
      }
    }
    if (evictedBytes > bytes / SLACK_SHARE) {
      compact();
    }
    return Verdict.STORED;
  }

  /**
   * Returns a buffer as if these and the retained ones had arrived in the order of their times. So
   * those of a backup evict no newer ones, whatever their order and however often they come.
   */
  ExemplarBuffer mergedWith(List<SeriesExemplar> others, int shards, TenantSettings tenants) {
    List<SeriesExemplar> all = new ArrayList<>(count + others.size());
    slice().forEach(all::add);
    all.addAll(others);
    all.sort(
        Comparator.comparing(SeriesExemplar::exemplar, Exemplar.ORDER)
            .thenComparing(SeriesExemplar::series));
    ExemplarBuffer merged = new ExemplarBuffer(countMax, bytesMax);
    for (SeriesExemplar each : all) {
      Verdict _ = merged.add(each.series(), each.exemplar(), shards, tenants);
    }
    return merged;
  }

  /** Evicts all of a tenant's, and returns how many. */
  int drop(String tenant, TenantSettings tenants) {
    if (!tenants.label().equals(queuedLabel)) {
      queueAll(tenants);
    }
    TenantQueue queue = queues.get(tenant);
    if (queue == null) {
      return 0;
    }
    int dropped = queue.count;
    while (queue.count > 0) {
      evict(requireNonNull(queue.oldest));
    }
    compact();
    return dropped;
  }

  /** Evicts those in [minMs, maxMs] of the series that match all matchers, and returns how many. */
  int delete(List<Matcher> matchers, long minMs, long maxMs) {
    Map<Labels, Boolean> matches = new HashMap<>();
    List<Entry> unwanted = new ArrayList<>();
    for (int i = start; i < end; i++) {
      Entry entry = entries[i];
      long timestampMs = entry.exemplar.timestampMs();
      if (entry.isRetained()
          && minMs <= timestampMs
          && timestampMs <= maxMs
          && matches.computeIfAbsent(
              entry.series,
              labels ->
                  matchers.stream().allMatch(each -> each.matches(labels.get(each.name()))))) {
        unwanted.add(entry);
      }
    }
    if (!unwanted.isEmpty()) {
      // A tenant's queue can lose only its oldest, so all are made anew when they are next needed.
      queueAll(TenantSettings.NONE);
      unwanted.forEach(this::evict);
      compact();
      for (int i = start; i < end; i++) {
        requireNonNull(series.get(entries[i].series)).newest = entries[i].exemplar;
      }
    }
    return unwanted.size();
  }

  private void trim(TenantQueue queue, Share share) {
    while (queue.count > 1 && (queue.count > share.count || queue.bytes > share.bytes)) {
      evict(requireNonNull(queue.oldest));
    }
  }

  /** After the label was set, or an image was read. */
  private void queueAll(TenantSettings tenants) {
    queuedLabel = tenants.label();
    queues.clear();
    enforced = null;
    series.values().forEach(each -> each.tenant = null);
    for (int i = start; i < end; i++) {
      Entry entry = entries[i];
      entry.nextOfTenant = null;
      if (tenants.isOn() && entry.isRetained()) {
        TenantQueue _ = enqueue(entry, requireNonNull(series.get(entry.series)), tenants);
      }
    }
  }

  private TenantQueue enqueue(Entry entry, SeriesEntry of, TenantSettings tenants) {
    TenantQueue queue = of.tenant;
    if (queue == null) {
      queue = queues.computeIfAbsent(tenants.tenantOf(of.labels), TenantQueue::new);
      queue.bytes += seriesBytes(of.labels);
      of.tenant = queue;
    }
    if (queue.newest == null) {
      queue.oldest = entry;
    } else {
      queue.newest.nextOfTenant = entry;
    }
    queue.newest = entry;
    queue.count++;
    queue.bytes += exemplarBytes(entry.exemplar);
    return queue;
  }

  /** It must be the oldest of its tenant. Its slot stays filled, for readers of older states. */
  private void evict(Entry entry) {
    entry.evictedAfter = evictions++;
    long freed = exemplarBytes(entry.exemplar);
    SeriesEntry of = requireNonNull(series.get(entry.series));
    if (--of.count == 0) {
      series.remove(of.labels);
      freed += seriesBytes(of.labels);
    }
    count--;
    bytes -= freed;
    evictedBytes += freed;
    TenantQueue queue = of.tenant;
    if (queue != null) {
      queue.oldest = entry.nextOfTenant;
      entry.nextOfTenant = null; // or an old slice would hold on to all later entries
      queue.bytes -= freed;
      if (--queue.count == 0) {
        queues.remove(queue.name);
      }
    }
  }

  /** Copies the retained entries to a new array with room for more. */
  private void compact() {
    Entry[] retained = new Entry[count + count / 2 + 1];
    int filled = 0;
    for (int i = start; i < end; i++) {
      if (entries[i].isRetained()) {
        retained[filled++] = entries[i];
      }
    }
    entries = retained;
    start = 0;
    end = filled;
    evictedBytes = 0;
  }

  private static int seriesBytes(Labels labels) {
    return SERIES_BYTES + labels.canonical().length;
  }

  private static int exemplarBytes(Exemplar exemplar) {
    return EXEMPLAR_BYTES + exemplar.labels().canonical().length;
  }

  ExemplarSlice slice() {
    return new ExemplarSlice(this);
  }

  /** Reads what {@link ExemplarSlice#write} wrote into this buffer, which must be empty. */
  void read(FileScanner input) throws IOException {
    List<Labels> known = new ArrayList<>();
    long timestampMs = 0;
    int listed = input.length(EXEMPLARS_MAX, "exemplars");
    for (int i = 0; i < listed; i++) {
      long number = input.uvarint();
      if (number < NEW_SERIES || number > known.size()) {
        throw input.corrupt(
            "one of " + known.size() + " previously listed series", Long.toUnsignedString(number));
      }
      if (number == NEW_SERIES) {
        known.add(ImageFormat.labels(input));
        number = known.size();
      }
      timestampMs += input.zigzag();
      long valueBits = input.int64();
      Exemplar exemplar = new Exemplar(ImageFormat.labels(input), timestampMs, valueBits);
      Verdict verdict = add(known.get((int) number - 1), exemplar);
      if (verdict != Verdict.STORED) {
        throw input.corrupt("exemplars that can be stored", exemplar + ": " + verdict);
      }
    }
    if (count != listed) {
      throw input.corrupt("exemplars of at most " + BYTES_MAX + " bytes", "more than that");
    }
  }

  /**
   * The exemplars of one state, in insertion order. It never changes, and can be read on any
   * thread.
   */
  static final class ExemplarSlice {

    /** A selected series with its list and map entry. */
    private static final int SELECTED_SERIES_BYTES = 160;

    /** A reference to a selected exemplar, in a list that grows and in its copy. */
    private static final int SELECTED_BYTES = 16;

    private final Entry[] entries;
    private final int start;
    private final int end;
    private final int count;
    private final long bytes;
    private final long evictions;

    private ExemplarSlice(ExemplarBuffer buffer) {
      entries = buffer.entries;
      start = buffer.start;
      end = buffer.end;
      count = buffer.count;
      bytes = buffer.bytes;
      evictions = buffer.evictions;
    }

    int count() {
      return count;
    }

    long bytes() {
      return bytes;
    }

    private boolean has(Entry entry) {
      return entry.evictedAfter >= evictions;
    }

    /** Writes the format of docs/format/head-image.md. */
    void write(DiskOutput output) throws IOException {
      Map<Labels, Integer> numbers = new HashMap<>();
      long timestampMs = 0;
      output.putUvarint(count());
      for (int i = start; i < end; i++) {
        if (!has(entries[i])) {
          continue;
        }
        Labels series = entries[i].series;
        Exemplar exemplar = entries[i].exemplar;
        Integer number = numbers.putIfAbsent(series, numbers.size() + 1);
        output.putUvarint(number == null ? NEW_SERIES : number);
        if (number == null) {
          output.putSized(series.canonical());
        }
        output.putZigzag(exemplar.timestampMs() - timestampMs);
        timestampMs = exemplar.timestampMs();
        output.putLong(exemplar.valueBits());
        output.putSized(exemplar.labels().canonical());
      }
    }

    void forEach(Consumer<SeriesExemplar> action) {
      for (int i = start; i < end; i++) {
        if (has(entries[i])) {
          action.accept(new SeriesExemplar(entries[i].series, entries[i].exemplar));
        }
      }
    }

    /** Returns the exemplars of the series that match any selector, sorted by labels. */
    List<SeriesExemplars> select(
        List<List<Matcher>> selectors, long minMs, long maxMs, BudgetScope budget) {
      Matcher required = commonLast(selectors);
      Map<Labels, Boolean> wanted = new HashMap<>();
      Map<Labels, List<Exemplar>> found = new HashMap<>();
      forEach(each -> {
        long timestampMs = each.exemplar().timestampMs();
        if (minMs <= timestampMs
            && timestampMs <= maxMs
            && (required == null || required.value().equals(each.series().get(required.name())))
            && wanted.computeIfAbsent(
                each.series(), labels -> isWanted(labels, selectors, budget))) {
          budget.charge(SELECTED_BYTES);
          found.computeIfAbsent(each.series(), _ -> new ArrayList<>()).add(each.exemplar());
        }
      });
      budget.release((long) BudgetScope.ENTRY_BYTES * wanted.size());
      return found.entrySet().stream()
          .sorted(Map.Entry.comparingByKey())
          .map(series -> new SeriesExemplars(series.getKey(), series.getValue()))
          .toList();
    }

    /**
     * An equality with which all selectors end, as they do with a tenant's label. The series of
     * other tenants then cost the query nothing.
     */
    private static @Nullable Matcher commonLast(List<List<Matcher>> selectors) {
      if (selectors.isEmpty() || selectors.stream().anyMatch(List::isEmpty)) {
        return null;
      }
      Matcher last = selectors.getFirst().getLast();
      return last.type() == Matcher.Type.EQUAL
              && selectors.stream().allMatch(each -> each.getLast().equals(last))
          ? last
          : null;
    }

    /** Also charges for remembering the answer, and for the series if it is wanted. */
    private static boolean isWanted(
        Labels labels, List<List<Matcher>> selectors, BudgetScope budget) {
      Predicate<Matcher> matches = each -> budget.matches(each, labels.get(each.name()));
      boolean isWanted = selectors.stream().anyMatch(each -> each.stream().allMatch(matches));
      budget.charge(BudgetScope.ENTRY_BYTES + (isWanted ? SELECTED_SERIES_BYTES : 0));
      return isWanted;
    }
  }
}
