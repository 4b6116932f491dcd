package io.rafttsdb.storage.model;

import io.rafttsdb.storage.model.Labels.Bytewise;
import io.rafttsdb.storage.model.PackedStrings.Page;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The distinct label names or values that a lookup has found, charged as they are added. */
public class ChargedStrings {

  private static final long EMPTY_BYTES = bytesOf("");

  /**
   * In order of arrival. An index hands them on sorted, and then neither set nor sort is needed.
   */
  private final List<String> found = new ArrayList<>();

  /**
   * Has the strings instead, as long as all came in ascending pages of ASCII. They are charged as
   * if they were unpacked.
   */
  private final Deque<Page> packed = new ArrayDeque<>();

  /** The same strings; null as long as each one asked about came after all others. */
  private @Nullable Set<String> distinct;

  private final BudgetScope budget;

  private final int limit;

  /** Strings of one byte a character sort bytewise in their own order, which is much faster. */
  private boolean areLatin = true;

  /** Once enough strings are known, none after this one is among the first. */
  private @Nullable String last;

  /** Keeps the first {@code limit} strings, and at times as many others. */
  public ChargedStrings(int limit, BudgetScope budget) {
    this.limit = limit;
    this.budget = budget;
  }

  /** Whether neither this string nor a later one can be in the result. */
  public boolean isBeyondLimit(String text) {
    return last != null && Bytewise.ORDER.compare(last, text) < 0;
  }

  /** Whether adding the string may change the result. */
  public boolean needs(String text) {
    return !isBeyondLimit(text) && !contains(text);
  }

  private boolean contains(String text) {
    return !isAfterAll(text) && distinct().contains(text);
  }

  private boolean isAfterAll(String text) {
    unpack();
    return distinct == null
        && (found.isEmpty() || Bytewise.ORDER.compare(found.getLast(), text) < 0);
  }

  private void unpack() {
    while (!packed.isEmpty()) {
      found.addAll(packed.removeFirst().texts());
    }
  }

  private Set<String> distinct() {
    if (distinct == null) {
      distinct = new HashSet<>(found);
    }
    return distinct;
  }

  public void add(String text) {
    budget.work(1);
    if (!isBeyondLimit(text) && (isAfterAll(text) || distinct().add(text))) {
      long bytes = bytesOf(text);
      budget.charge(bytes);
      areLatin &= bytes == EMPTY_BYTES + text.length();
      found.add(text);
      if (found.size() == (last == null ? limit : 2L * limit)) {
        keepFirst();
        last = found.getLast();
      }
    }
  }

  public int limit() {
    return limit;
  }

  /** Adds distinct strings that are in bytewise order, with one charge if all are new. */
  public void addSorted(List<String> texts) {
    if (texts.isEmpty() || appendAll(texts)) {
      return;
    }
    for (int i = 0; i < texts.size() && !isBeyondLimit(texts.get(i)); i++) {
      add(texts.get(i));
    }
  }

  /** The same for a page, which is kept as it is if nothing else has to be merged with it. */
  public void addSorted(Page page) {
    if (!canKeep(page)) {
      addSorted(page.texts());
      return;
    }
    budget.work(page.count());
    budget.charge(EMPTY_BYTES * page.count() + page.bytes().length);
    packed.addLast(page);
  }

  private boolean canKeep(Page page) {
    Page before = packed.peekLast();
    return found.isEmpty()
        && (long) packed.size() * PackedStrings.PAGE_STRINGS + page.count() < limit
        && page.isAscii()
        && (before == null
            || (before.count() == PackedStrings.PAGE_STRINGS
                && before.lastText().compareTo(page.text(0)) < 0));
  }

  private boolean appendAll(List<String> texts) {
    if (!isAfterAll(texts.getFirst()) || texts.size() >= limit - found.size()) {
      return false;
    }
    long bytes = 0;
    for (String text : texts) {
      long own = bytesOf(text);
      if (own != EMPTY_BYTES + text.length()) {
        return false; // it may stand for invalid UTF-8, which is in another order once decoded
      }
      bytes += own;
    }
    budget.work(texts.size());
    budget.charge(bytes);
    found.addAll(texts);
    return true;
  }

  private static long bytesOf(String text) {
    return BudgetScope.ENTRY_BYTES + BudgetScope.SLOT_BYTES + BudgetScope.bytesOf(text);
  }

  private void keepFirst() {
    if (distinct != null) {
      found.sort(budget.counting(areLatin ? Comparator.<String>naturalOrder() : Bytewise.ORDER));
      distinct = null;
    }
    while (found.size() > limit) {
      budget.release(bytesOf(found.removeLast()));
    }
  }

  /** Ends the lookup: only the returned list stays charged. Sorted bytewise. */
  public List<String> toSorted() {
    keepFirst();
    List<String> all = packed.isEmpty() ? found : new PackedStrings(packed);
    budget.release((long) BudgetScope.ENTRY_BYTES * all.size());
    return all;
  }
}
