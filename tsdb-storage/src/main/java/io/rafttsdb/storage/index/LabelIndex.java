package io.rafttsdb.storage.index;

import static java.lang.invoke.ConstantBootstraps.fieldVarHandle;
import static java.lang.invoke.MethodHandles.lookup;

import io.rafttsdb.storage.api.HeadStats.LabelCounts;
import io.rafttsdb.storage.api.LabelSpread;
import io.rafttsdb.storage.index.IndexQuery.Condition;
import io.rafttsdb.storage.index.IndexQuery.PostingsSource;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import java.lang.invoke.VarHandle;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;
import java.util.function.ObjLongConsumer;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The Head's inverted index from labels to series refs. A single writer adds series with ascending
 * refs and removes those that no reader needs any more. A reader sees every series that was added
 * before its state was published, and excludes later ones by their refs.
 */
public final class LabelIndex {

  /** Name and value of the list of all series, as in a block's index. */
  private static final String ALL = "";

  /** Placeholder bytes for the list of all series, which has no label. */
  private static final byte[] NO_BYTES = {};

  /** Fewer values than this are quickly sorted by each lookup. */
  private static final int SORTED_VALUES_MIN = 256;

  /** Overhead per label of a series, in bytes: two references and spare capacity. */
  public static final int LABEL_BYTES = 9;

  private final Map<String, Map<String, PostingsList>> names = new ConcurrentHashMap<>();

  /** The same lists keyed by label bytes. Writer only. */
  private final LabelTable lists = new LabelTable();

  /** The number of labels by {@link LabelSpread#classOf}. */
  private final AtomicLongArray spread = new AtomicLongArray(LabelSpread.CLASSES);

  private final AtomicLong distinctBytes = new AtomicLong();

  /**
   * The values of label names with many, kept in order from one lookup to the next, at 12 bytes per
   * value. A reader installs the holder before it reads the values, and the writer removes it after
   * it has changed them, so a holder that is still here has missed no published change.
   */
  private final Map<String, AtomicReference<SortedValues>> sortedValues = new ConcurrentHashMap<>();

  /** Adds a series with a ref above all others and returns its shared label bytes. Writer only. */
  public byte[][] add(long ref, Labels labels) {
    byte[][] shared = share(labels);
    add(ref, shared);
    return shared;
  }

  /** Adds a series with a ref above all others, given its {@link #share} bytes. Writer only. */
  public void add(long ref, byte[][] shared) {
    list(ALL, ALL, NO_BYTES).append(ref);
    for (int i = 0; i < shared.length; i++) {
      PostingsList list = list(i, shared[i], 0, shared[i].length);
      list.append(ref);
      recount(list, list.count - 1, list.count);
    }
  }

  private void recount(PostingsList list, int seriesBefore, int seriesAfter) {
    int from = seriesBefore == 0 ? -1 : LabelSpread.classOf(seriesBefore);
    int to = seriesAfter == 0 ? -1 : LabelSpread.classOf(seriesAfter);
    if (from == to) {
      return;
    }
    if (from < 0) {
      distinctBytes.addAndGet(list.labelBytes.length);
    } else {
      spread.decrementAndGet(from);
    }
    if (to < 0) {
      distinctBytes.addAndGet(-list.labelBytes.length);
    } else {
      spread.incrementAndGet(to);
    }
  }

  /**
   * Interns the labels of a series to be added: returns the arrays that the postings lists hold.
   */
  public byte[][] share(Labels labels) {
    byte[] canonical = labels.canonical();
    byte[][] shared = new byte[labels.count()][];
    int start = 0;
    for (int i = 0; i < shared.length; i++) {
      int end = labels.endOfLabel(start);
      shared[i] = list(i, canonical, start, end).shared(canonical, start, end);
      start = end;
    }
    return shared;
  }

  /**
   * The postings list of the label in bytes[start, end) at a position in its series, created if
   * absent.
   */
  @SuppressWarnings("ReferenceEquality") // whether the list was made here
  private PostingsList list(int position, byte[] bytes, int start, int end) {
    PostingsList known = lists.get(position, bytes, start, end);
    if (known != null) {
      return known;
    }
    byte[] label = Arrays.copyOfRange(bytes, start, end);
    String value = Labels.stringAt(label, Labels.endOfString(label, 0));
    String name = Labels.stringAt(label, 0);
    PostingsList list = list(name, value, label);
    if (list.labelBytes == label) {
      lists.put(list);
      sortedValues.remove(name);
    }
    return list;
  }

  private PostingsList list(String name, String value, byte[] bytes) {
    return names
        .computeIfAbsent(name, _ -> new ConcurrentHashMap<>(2))
        .computeIfAbsent(value, _ -> new PostingsList(bytes));
  }

  public IndexRemoval removal() {
    return new IndexRemoval();
  }

  public int valueCount(String name) {
    return values(name).size();
  }

  public long labelCount() {
    return names.values().stream().mapToLong(Map::size).sum();
  }

  /** A label name or value, and the postings lists of the series that have it. */
  public record Candidate(String text, Iterator<Refs> lists) {}

  /** For each label name, one list per value of the series below a ref. Lazy. */
  public Iterator<Candidate> seriesByName(long endRef) {
    return names.entrySet().stream()
        .filter(name -> !name.getKey().equals(ALL))
        .map(name ->
            new Candidate(
                name.getKey(),
                name.getValue().values().stream().map(each -> each.below(endRef)).iterator()))
        .iterator();
  }

  /** The values of a label in order; at least those of every state published before the call. */
  public SortedValues sortedValues(String name, BudgetScope budget) {
    Map<String, PostingsList> values = values(name);
    return values.size() < SORTED_VALUES_MIN
        ? new SortedValues(values, budget)
        : keptValues(name, budget);
  }

  /** For each value of a label, its series below a ref. Unsorted, so the first comes at once. */
  public Iterator<Candidate> seriesByUnsortedValue(String name, long endRef) {
    return values(name).entrySet().stream()
        .map(
            each -> new Candidate(each.getKey(), List.of(each.getValue().below(endRef)).iterator()))
        .iterator();
  }

  private SortedValues keptValues(String name, BudgetScope budget) {
    AtomicReference<SortedValues> holder =
        sortedValues.computeIfAbsent(name, _ -> new AtomicReference<>());
    SortedValues sorted = holder.get();
    if (sorted == null) {
      sorted = new SortedValues(values(name), budget);
      holder.set(sorted);
    }
    return sorted;
  }

  /** Series counts per label, among the series below a ref. */
  public LabelCounts counts(long endRef) {
    return counts(list -> refsOf(list, endRef).count());
  }

  /**
   * Series counts per label, among the {@code liveCount} live series below a ref. While the index
   * still has dropped ones, a count takes time in proportion to its series.
   */
  public LabelCounts countsOfLive(long endRef, long liveCount, LongPredicate isLive) {
    if (refsOf(allSeries(), endRef).count() == liveCount) {
      return counts(endRef);
    }
    return counts(list -> {
      Refs refs = refsOf(list, endRef);
      int live = 0;
      for (int i = 0; i < refs.count(); i++) {
        live += isLive.test(refs.get(i)) ? 1 : 0;
      }
      return live;
    });
  }

  private LabelCounts counts(ToIntFunction<@Nullable PostingsList> countOf) {
    return new LabelCounts() {
      @Override
      public List<String> names() {
        return names.keySet().stream().filter(name -> !name.equals(ALL)).toList();
      }

      @Override
      public void forEachValue(String name, ObjLongConsumer<String> visitor) {
        values(name)
            .forEach((value, list) -> {
              int count = countOf.applyAsInt(list);
              if (count > 0) {
                visitor.accept(value, count);
              }
            });
      }

      @Override
      public long seriesOf(String name, String value) {
        return countOf.applyAsInt(values(name).get(value));
      }

      @Override
      public LabelSpread spread() {
        return new LabelSpread(
            IntStream.range(0, spread.length()).mapToObj(spread::get).toList(),
            distinctBytes.get());
      }
    };
  }

  private @Nullable PostingsList allSeries() {
    return names.getOrDefault(ALL, Map.of()).get(ALL);
  }

  static Refs refsOf(@Nullable PostingsList list, long endRef) {
    return list == null ? Refs.NONE : list.below(endRef);
  }

  /** The series among the refs [1, endRef) that satisfy all matchers. */
  public Refs select(
      List<Matcher> matchers, long endRef, LongFunction<Labels> labelsOf, BudgetScope budget) {
    return new IndexQuery<>(below(endRef, labelsOf, budget), budget).select(matchers);
  }

  /** The series below a ref that have exactly one of these label sets, whether live or not. */
  public Refs selectExactly(
      List<Labels> wanted, long endRef, LongFunction<Labels> labelsOf, BudgetScope budget) {
    budget.charge(2 * Refs.bytesOf(wanted.size()));
    LongStream.Builder found = LongStream.builder();
    for (Labels labels : wanted) {
      List<Refs> lists = new ArrayList<>();
      labels.forEach((name, value) -> lists.add(refsOf(values(name).get(value), endRef)));
      lists.sort(Comparator.comparingInt(Refs::count));
      Refs candidates = lists.isEmpty() ? Refs.NONE : lists.getFirst();
      long bytes = 2 * Refs.bytesOf(candidates.count());
      budget.charge(bytes);
      budget.work(1L + candidates.count());
      for (int i = 1; i < lists.size() && candidates.count() > 1; i++) {
        candidates = candidates.intersect(lists.get(i));
      }
      for (int i = 0; i < candidates.count(); i++) {
        if (labelsOf.apply(candidates.get(i)).equals(labels)) {
          found.add(candidates.get(i));
        }
      }
      budget.release(bytes);
    }
    return Refs.ofSorted(found.build().sorted().toArray());
  }

  /** This index as a query sees it: the series below a ref. */
  PostingsSource<RuntimeException> below(
      long endRef, LongFunction<Labels> labelsOf, BudgetScope budget) {
    return new PostingsSource<>() {
      @Override
      public Refs all() {
        return charged(refsOf(allSeries(), endRef));
      }

      @Override
      public Refs series(String name, String value) {
        return charged(refsOf(values(name).get(value), endRef));
      }

      private Refs charged(Refs shared) {
        budget.charge(shared.ownBytes());
        return shared;
      }

      @Override
      public @Nullable Refs series(Condition condition, long countMax) {
        List<Refs> matching = new ArrayList<>();
        long left = countMax;
        for (Map.Entry<String, PostingsList> value :
            values(condition.matcher().name()).entrySet()) {
          budget.workOn(value.getKey());
          if (condition.isWanted().test(value.getKey())) {
            Refs refs = value.getValue().below(endRef);
            left -= refs.count();
            if (left < 0) {
              return null;
            }
            matching.add(charged(refs));
          }
        }
        return Refs.union(matching, budget);
      }

      @Override
      public int valueCount(String name) {
        return LabelIndex.this.valueCount(name);
      }

      @Override
      public Labels labelsOf(long ref) {
        return labelsOf.apply(ref);
      }
    };
  }

  private Map<String, PostingsList> values(String name) {
    return name.equals(ALL) ? Map.of() : names.getOrDefault(name, Map.of());
  }

  /**
   * Removes series from a {@link LabelIndex} incrementally, list by list; series may be added
   * between steps. Each list is replaced atomically, so readers see the old or the new one. Writer
   * only.
   */
  public final class IndexRemoval {

    private final Iterator<Map.Entry<String, Map<String, PostingsList>>> nextNames =
        names.entrySet().iterator();
    private Map<String, PostingsList> values = Map.of();
    private Iterator<Map.Entry<String, PostingsList>> nextValues = Collections.emptyIterator();
    private @Nullable String name;

    /**
     * Examines about {@code refs} refs and returns whether all lists are done. For refs that
     * existed at the first step, {@code isWanted} must give the same answer in every step.
     */
    public boolean step(long refs, LongPredicate isWanted) {
      long left = refs;
      while (left > 0) {
        if (nextValues.hasNext()) {
          left -= filter(nextValues.next(), isWanted);
        } else {
          if (name != null && values.isEmpty()) {
            names.remove(name);
          }
          if (!nextNames.hasNext()) {
            return true;
          }
          Map.Entry<String, Map<String, PostingsList>> next = nextNames.next();
          name = next.getKey();
          values = next.getValue();
          nextValues = values.entrySet().iterator();
        }
      }
      return false;
    }

    private int filter(Map.Entry<String, PostingsList> value, LongPredicate isWanted) {
      PostingsList list = value.getValue();
      PostingsList rest = list.filtered(isWanted);
      if (!ALL.equals(name)) {
        recount(list, list.count, rest == null ? 0 : rest.count);
      }
      if (rest == null) {
        values.remove(value.getKey());
        lists.replace(list, null);
        sortedValues.remove(Objects.requireNonNull(name));
      } else if (rest != list) {
        values.put(value.getKey(), rest);
        lists.replace(list, rest);
      }
      return list.count;
    }
  }

  /**
   * The refs of the series that have one label with one value, ascending: 4 bytes each, as long as
   * they are within 2^32 of the first, else 8. One thread appends; readers take a {@link Refs} at
   * any moment.
   *
   * <p>The writer fills a slot, then publishes the count with release; a reader takes the count
   * with acquire and the array after it, which then holds at least that many refs. A grown array,
   * or one widened to longs, is published with release too, after its content.
   */
  static final class PostingsList {

    private static final VarHandle COUNT =
        fieldVarHandle(lookup(), "count", VarHandle.class, PostingsList.class, int.class);
    private static final VarHandle REFS =
        fieldVarHandle(lookup(), "refs", VarHandle.class, PostingsList.class, Object.class);

    final byte[] labelBytes;

    /**
     * The first ref, to which int[] values are relative; set before the first count is published.
     */
    private long base;

    /** An int[] of refs minus the base, unsigned, or a long[] of refs. */
    private Object refs;

    private int count;

    PostingsList(byte[] labelBytes) {
      this.labelBytes = labelBytes;
      refs = new int[1];
    }

    boolean isOf(byte[] bytes, int start, int end) {
      return Arrays.equals(labelBytes, 0, labelBytes.length, bytes, start, end);
    }

    /** The list's own array if the bytes are equal. Invalid UTF-8 may differ yet decode alike. */
    byte[] shared(byte[] bytes, int start, int end) {
      return isOf(bytes, start, end) ? labelBytes : Arrays.copyOfRange(bytes, start, end);
    }

    /** Adds a ref above all others. Writer only. */
    void append(long ref) {
      if (count == 0) {
        base = ref;
      }
      if (refs instanceof int[] array && ref - base <= Refs.SMALL_MAX) {
        appendSmall(array, (int) (ref - base));
      } else {
        appendLarge(refs instanceof long[] array ? array : toLarge(), ref);
      }
      COUNT.setRelease(this, count + 1);
    }

    private void appendSmall(int[] array, int less) {
      int[] room = array;
      if (count == room.length) {
        room = Arrays.copyOf(room, grown());
        REFS.setRelease(this, room);
      }
      room[count] = less;
    }

    private void appendLarge(long[] array, long ref) {
      long[] room = array;
      if (count == room.length) {
        room = Arrays.copyOf(room, grown());
      }
      room[count] = ref;
      REFS.setRelease(this, room);
    }

    private long[] toLarge() {
      long[] array = new long[count];
      Refs all = refs(refs, count);
      Arrays.setAll(array, all::get);
      return array;
    }

    private int grown() {
      return count + Math.max(1, count >> 3);
    }

    /** The wanted refs: this list if all are, null if none is. This list is unchanged. */
    @Nullable PostingsList filtered(LongPredicate isWanted) {
      Refs all = refs(refs, count);
      int same = 0;
      while (same < count && isWanted.test(all.get(same))) {
        same++;
      }
      if (same == count) {
        return this;
      }
      PostingsList rest = new PostingsList(labelBytes);
      for (int i = 0; i < count; i++) {
        if (i < same || (i > same && isWanted.test(all.get(i)))) {
          rest.append(all.get(i));
        }
      }
      return rest.count == 0 ? null : rest;
    }

    Refs below(long endRef) {
      int published = (int) COUNT.getAcquire(this);
      return refs(REFS.getAcquire(this), published).below(endRef);
    }

    private Refs refs(Object array, int published) {
      return array instanceof int[] small
          ? new Refs(base, small, published)
          : new Refs((long[]) array, published);
    }
  }
}
