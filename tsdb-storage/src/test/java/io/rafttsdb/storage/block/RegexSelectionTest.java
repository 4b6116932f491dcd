package io.rafttsdb.storage.block;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.re2j.Pattern;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.block.Block.BlockSeries;
import io.rafttsdb.storage.block.Block.Lease;
import io.rafttsdb.storage.block.RandomSeries.Sample;
import io.rafttsdb.storage.index.LabelIndex;
import io.rafttsdb.storage.index.Refs;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.RandomRegexes;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.testing.SeededTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.io.TempDir;

/**
 * A matcher, the Head's index and a block's index select the series that plain RE2/J does, both for
 * a query and for a delete that was stored and read back.
 */
class RegexSelectionTest {

  private static final int SERIES = 150;
  private static final int EXPRESSIONS = 200;

  @TempDir private Path directory;

  @SeededTest(8)
  void shortcutsSelectWhatPlainMatchingDoes(long seed) throws IOException {
    RandomRegexes random = new RandomRegexes(seed);
    SortedMap<Labels, List<Sample>> samples = new TreeMap<>();
    for (int i = 0; i < SERIES; i++) {
      Labels.Builder labels = new Labels.Builder().set("part", i % 5 == 0 ? "few" : "many");
      samples.put(
          labels.set("v", random.value()).build(), List.of(new Sample(RandomSeries.START_MS, 1)));
    }
    List<Labels> series = List.copyOf(samples.keySet());
    LabelIndex head = new LabelIndex();
    for (int i = 0; i < series.size(); i++) {
      var _ = head.add(i + 1, series.get(i));
    }
    try (Block block = Block.open(RandomSeries.write(directory, new Ulid(1, 1), samples));
        Lease lease = block.acquire()) {
      Indexes indexes = new Indexes(series, head, lease.block());
      for (int i = 0; i < EXPRESSIONS; i++) {
        String expression = random.expression();
        Pattern plain = RandomRegexes.plain(expression);
        boolean isPositive = i % 2 == 0;
        List<Labels> expected =
            series.stream().filter(each -> plain.matches(each.get("v")) == isPositive).toList();
        Matcher.Type type = isPositive ? Matcher.Type.REGEX : Matcher.Type.NOT_REGEX;
        Matcher ofQuery = new Matcher(type, "v", expression);
        indexes.check(ofQuery, expected);
        indexes.check(Matcher.stored(type, "v", ofQuery.toStored().value()), expected);
      }
    }
  }

  /** The same series in both indexes; in the Head's, refs count from 1. */
  private record Indexes(List<Labels> series, LabelIndex head, Block block) {

    /** Beside a matcher that leaves few series, an index tests those and not the label's values. */
    void check(Matcher matcher, List<Labels> expected) throws IOException {
      assertThat(series.stream().filter(each -> matcher.matches(each.get("v"))).toList())
          .as("%s", matcher)
          .isEqualTo(expected);
      check(List.of(matcher), expected);
      check(
          List.of(matcher, new Matcher(Matcher.Type.EQUAL, "part", "few")),
          expected.stream().filter(each -> each.get("part").equals("few")).toList());
    }

    private void check(List<Matcher> matchers, List<Labels> expected) throws IOException {
      Refs refs = head.select(matchers, series.size() + 1, this::labelsOf, BudgetScope.unlimited());
      assertThat(IntStream.range(0, refs.count()).mapToObj(i -> labelsOf(refs.get(i))).toList())
          .as("%s in the Head", matchers)
          .isEqualTo(expected);
      Selection selection = new Selection(matchers, Long.MIN_VALUE, Long.MAX_VALUE);
      List<BlockSeries> found =
          block.select(selection, SERIES, Tombstones.NONE, Piece.WHOLE, BudgetScope.unlimited());
      assertThat(found.stream().map(BlockSeries::labels).toList())
          .as("%s in a block", matchers)
          .isEqualTo(expected);
    }

    private Labels labelsOf(long ref) {
      return series.get((int) ref - 1);
    }
  }
}
