package io.rafttsdb.storage.index;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.storage.file.ReadableFile.ReadInterrupted;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.regex.RegexSubset;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Visits the series that a selector matches, in no particular order, and keeps none of them. It
 * follows the postings of the matcher that has the fewest, and tests each of those series. Not
 * thread-safe.
 */
public final class SeriesSearch {

  /** The label under which an index lists all series. */
  private static final Matcher ALL = new Matcher(Matcher.Type.EQUAL, "", "");

  public interface Visitor {
    /** Returns whether to go on. */
    boolean series(SeriesCursor cursor) throws IOException;
  }

  private interface ListVisitor {
    boolean list(PostingsList ids) throws IOException;
  }

  private final IndexReader index;
  private final PostingsTable table;
  private final BudgetScope budget;

  SeriesSearch(IndexReader index, PostingsTable table, BudgetScope budget) {
    this.index = index;
    this.table = table;
    this.budget = budget;
  }

  /** Returns false if the visitor has stopped it. */
  public boolean forEach(List<Matcher> matchers, Visitor visitor) throws IOException {
    SeriesSelectors selector = new SeriesSelectors(index, List.of(matchers), budget);
    SeriesCursor cursor = index.cursor();
    ListVisitor test =
        ids -> {
          while (ids.remaining() > 0) {
            ReadInterrupted.check();
            cursor.read(ids.next());
            if (!selector.matching(cursor, budget).isEmpty() && !visitor.series(cursor)) {
              return false;
            }
          }
          return true;
        };
    return lists(rarest(matchers).orElse(ALL), test);
  }

  /** Of the matchers that need their label to be there. */
  private Optional<Matcher> rarest(List<Matcher> matchers) throws IOException {
    List<Matcher> naming =
        matchers.stream()
            .filter(each -> !each.matchesEmpty())
            .sorted(Comparator.comparingInt(this::valuesToTry))
            .toList();
    if (naming.size() < 2) {
      return naming.stream().findFirst();
    }
    Matcher rarest = naming.getFirst();
    long fewest = Long.MAX_VALUE;
    for (Matcher matcher : naming) {
      long count = valuesToTry(matcher) < fewest ? count(matcher, fewest) : fewest;
      if (count < fewest) {
        rarest = matcher;
        fewest = count;
      }
    }
    return Optional.of(rarest);
  }

  private long count(Matcher matcher, long enough) throws IOException {
    long[] count = {0};
    boolean _ =
        lists(
            matcher,
            ids -> {
              count[0] += ids.remaining();
              return count[0] < enough;
            });
    return count[0];
  }

  private int valuesToTry(Matcher matcher) {
    Set<String> values = accepted(matcher);
    return values == null ? table.valueCount(matcher.name()) : values.size();
  }

  private static @Nullable Set<String> accepted(Matcher matcher) {
    return switch (matcher.type()) {
      case EQUAL, REGEX -> matcher.literals();
      case NOT_EQUAL, NOT_REGEX -> null;
    };
  }

  /** The postings of each value that a matcher accepts; no series is in two of them. */
  private boolean lists(Matcher matcher, ListVisitor visitor) throws IOException {
    Set<String> values = accepted(matcher);
    if (values != null) {
      for (String value : values) {
        long position = table.postings(matcher.name(), value);
        if (position != PostingsTable.NONE && !visitor.list(index.idsAt(position))) {
          return false;
        }
      }
      return true;
    }
    // Outside the subset, the prefix of a stored matcher may exclude values that it matches.
    boolean hasPrefix =
        matcher.type() == Matcher.Type.REGEX && RegexSubset.contains(matcher.value());
    boolean[] goesOn = {true};
    table.forEach(
        matcher.name(),
        hasPrefix ? matcher.prefix() : "",
        (value, position) -> {
          if (budget.matches(matcher, new String(value, UTF_8))) {
            goesOn[0] = visitor.list(index.idsAt(position));
          }
          return goesOn[0];
        });
    return goesOn[0];
  }
}
