package io.rafttsdb.storage.block;

import io.rafttsdb.storage.index.IndexReader;
import io.rafttsdb.storage.index.PostingsList;
import io.rafttsdb.storage.index.Refs;
import io.rafttsdb.storage.index.SeriesCursor;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.ChargedStrings;
import io.rafttsdb.storage.model.Selection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Adds the label names or values of a block's selected series to those found elsewhere. It reads no
 * series for a string that is known already, or beyond the limit. For one lookup.
 */
final class LabelLookup {

  /** Reading a series costs about as much as reading this many postings. */
  private static final long POSTINGS_PER_SERIES = 64;

  private final Block block;
  private final BlockQuery query;
  private final IndexReader index;
  private final SeriesCursor cursor;
  private final Selection selection;
  private final BudgetScope budget;
  private final ChargedStrings found;

  /** The position of the current value among those of its label. */
  private int position = -1;

  /** The symbol of the label's name, once a series has had it. */
  private int nameSymbol = -1;

  /** {@code budget} is for what is needed only during the lookup. */
  LabelLookup(
      Block block,
      BlockQuery query,
      Selection selection,
      BudgetScope budget,
      ChargedStrings found) {
    this.block = block;
    this.query = query;
    this.index = query.index;
    this.cursor = query.cursor;
    this.selection = selection;
    this.budget = budget;
    this.found = found;
  }

  void addNames() throws IOException {
    if (selectsEverything()) {
      index.labelNames(found::add);
      return;
    }
    if (selection.matchers().isEmpty() && query.hasDeletes()) {
      addVisibleNames();
      return;
    }
    boolean[] needsAny = {false};
    index.labelNames(name -> needsAny[0] |= found.needs(name));
    if (needsAny[0]) {
      addSymbols(query.candidates(selection, budget), cursor::nameSymbol);
    }
  }

  private void addVisibleNames() throws IOException {
    List<String> names = new ArrayList<>();
    index.labelNames(names::add);
    budget.charge((long) BudgetScope.SLOT_BYTES * names.size());
    for (String name : names) {
      index.labelValues(
          name,
          (_, postings) -> {
            if (found.needs(name) && isAnyVisibleAt(postings)) {
              found.add(name);
            }
            return found.needs(name);
          });
    }
  }

  /** Keeps no ids, so that a lookup that fits without a delete also fits with it. */
  private boolean isAnyVisibleAt(long postings) throws IOException {
    boolean isVisible = false;
    for (PostingsList ids = index.idsAt(postings); ids.remaining() > 0; ) {
      long id = ids.next(); // to the end, where the checksum is
      isVisible = isVisible || query.isVisible(query.moveTo(id, budget), selection);
    }
    return isVisible;
  }

  void addValues(String name) throws IOException {
    if (selectsEverything()) {
      index.addLabelValues(name, found, budget);
    } else if (needsAnyValue(name)) {
      addSelectedValues(name);
    }
  }

  /** Whether the postings table alone can answer. */
  private boolean selectsEverything() {
    return selection.matchers().isEmpty()
        && !query.hasDeletes()
        && selection.minMs() <= block.meta().minMs()
        && selection.maxMs() >= block.meta().endMs() - 1;
  }

  private boolean needsAnyValue(String name) throws IOException {
    boolean[] isNeeded = {false};
    index.labelValues(
        name,
        (value, _) -> {
          budget.work(1);
          isNeeded[0] = found.needs(value);
          return !isNeeded[0] && !found.isBeyondLimit(value);
        });
    return isNeeded[0];
  }

  private void addSelectedValues(String name) throws IOException {
    int values = index.valueCount(name);
    if (!selection.matchers().isEmpty()) {
      Refs matching = query.candidates(selection, budget);
      // The cost of a small selection must not depend on how many other series there are.
      if (matching.count() < values
          || POSTINGS_PER_SERIES * matching.count() < block.meta().stats().series()) {
        Set<Integer> triedNames = new HashSet<>();
        addSymbols(matching, label -> valueSymbol(label, name, triedNames));
      } else {
        addValuesIf(
            name,
            postings -> withSeries(postings, series -> isAnyVisible(series.intersect(matching))));
      }
    } else if (query.hasDeletes()) {
      addValuesIf(name, this::isAnyVisibleAt);
    } else {
      budget.charge(ValueTimes.bytesOf(values));
      ValueTimes times = block.valueTimes.of(name, values, block.meta());
      addValuesIf(
          name,
          postings ->
              times.isSurelyIn(position, selection)
                  || (!times.isSurelyNotIn(position, selection)
                      && withSeries(postings, series -> hasSampleInRange(series, times))));
    }
  }

  private interface ValueTest {
    boolean accepts(long postings) throws IOException;
  }

  private interface SeriesTest {
    boolean accepts(Refs series) throws IOException;
  }

  private void addValuesIf(String name, ValueTest test) throws IOException {
    index.labelValues(
        name,
        (value, postings) -> {
          budget.work(1);
          position++;
          if (found.needs(value) && test.accepts(postings)) {
            found.add(value);
          }
          return !found.isBeyondLimit(value);
        });
  }

  private boolean withSeries(long postings, SeriesTest test) throws IOException {
    Refs series = index.seriesAt(postings, budget);
    budget.charge(series.ownBytes()); // for an intersection
    boolean isAccepted = test.accepts(series);
    budget.release(2 * series.ownBytes());
    return isAccepted;
  }

  private boolean isAnyVisible(Refs series) throws IOException {
    for (int i = 0; i < series.count(); i++) {
      if (query.isVisible(query.moveTo(series.get(i), budget), selection)) {
        return true;
      }
    }
    return false;
  }

  /** Given all series of the current value; notes the evidence for later lookups. */
  private boolean hasSampleInRange(Refs series, ValueTimes times) throws IOException {
    long gapMinMs = Long.MIN_VALUE;
    long gapMaxMs = Long.MAX_VALUE;
    for (int i = 0; i < series.count(); i++) {
      Intervals _ = query.moveTo(series.get(i), budget);
      for (int chunk = 0; chunk < cursor.chunkCount(); chunk++) {
        if (cursor.chunkMaxMs(chunk) < selection.minMs()) {
          gapMinMs = Math.max(gapMinMs, cursor.chunkMaxMs(chunk) + 1);
        } else if (cursor.chunkMinMs(chunk) > selection.maxMs()) {
          gapMaxMs = Math.min(gapMaxMs, cursor.chunkMinMs(chunk) - 1);
        } else if (selection.needsSamplesOf(cursor.chunkMinMs(chunk), cursor.chunkMaxMs(chunk))) {
          long nextMs = query.nextSampleMs(chunk, selection.minMs());
          if (nextMs <= selection.maxMs()) {
            times.setSamples(position, nextMs, nextMs);
            return true;
          }
          gapMinMs = selection.minMs();
          gapMaxMs = Math.min(gapMaxMs, nextMs - 1);
        } else {
          times.setSamples(position, cursor.chunkMinMs(chunk), cursor.chunkMaxMs(chunk));
          return true;
        }
      }
    }
    times.setGap(position, gapMinMs, gapMaxMs);
    return false;
  }

  /** Gives the symbol that is wanted of a label of the cursor's series, or -1. */
  private interface WantedSymbol {
    int of(int label) throws IOException;
  }

  /** Adds the wanted symbols of the visible series. It decodes only series that have a new one. */
  private void addSymbols(Refs series, WantedSymbol wanted) throws IOException {
    budget.charge(2L * index.symbolCount() / Byte.SIZE); // a BitSet doubles when it grows
    BitSet symbols = new BitSet();
    for (int i = 0; i < series.count(); i++) {
      Intervals deleted = query.moveTo(series.get(i), budget);
      boolean isVisible = false;
      for (int label = 0; label < cursor.labelCount(); label++) {
        int symbol = wanted.of(label);
        if (symbol >= 0 && !symbols.get(symbol)) {
          isVisible = isVisible || query.isVisible(deleted, selection);
          if (!isVisible) {
            break;
          }
          symbols.set(symbol);
        }
      }
    }
    for (int i = symbols.nextSetBit(0); i >= 0; i = symbols.nextSetBit(i + 1)) {
      String symbol = index.symbol(i);
      if (found.isBeyondLimit(symbol)) {
        return;
      }
      found.add(symbol);
    }
  }

  private int valueSymbol(int label, String name, Set<Integer> triedNames) throws IOException {
    int symbol = cursor.nameSymbol(label);
    if (nameSymbol < 0 && triedNames.add(symbol)) {
      budget.charge(BudgetScope.ENTRY_BYTES);
      nameSymbol = index.symbol(symbol).equals(name) ? symbol : -1;
    }
    return symbol == nameSymbol ? cursor.valueSymbol(label) : -1;
  }
}
