package io.rafttsdb.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import io.rafttsdb.testing.Slow;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Selections and lookups charge before they allocate, give it back, and heed the deadline. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ReadBudgetTest {

  private static final int SERIES = 10_000;
  private static final int VALUE_CHARS = 200;
  private static final long HEAD_MS = BlockShard.BASE_MS + 2 * BlockShard.RANGE_MS;
  private static final Matcher ALL = new Matcher(Matcher.Type.REGEX, "i", ".+");

  enum Place {
    HEAD(HEAD_MS, HEAD_MS),
    BLOCK(BlockShard.BASE_MS, BlockShard.BASE_MS),
    BOTH(BlockShard.BASE_MS, HEAD_MS);

    private final long minMs;
    private final long maxMs;

    Place(long minMs, long maxMs) {
      this.minMs = minMs;
      this.maxMs = maxMs;
    }

    List<Selection> times(int count) {
      return Collections.nCopies(count, new Selection(List.of(ALL), minMs, maxMs));
    }
  }

  private static final class Refused extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  private static final class Budget implements RequestBudget {
    private final long bytesMax;
    private int checksLeft;
    private long bytes;

    Budget(long bytesMax, int checks) {
      this.bytesMax = bytesMax;
      this.checksLeft = checks;
    }

    @Override
    public void charge(long more) {
      if (bytes + more > bytesMax) {
        throw new Refused();
      }
      bytes += more;
    }

    @Override
    public void release(long less) {
      bytes -= less;
    }

    @Override
    public void checkDeadline() {
      if (checksLeft-- == 0) {
        throw new Refused();
      }
    }
  }

  private BlockShard shard;
  private Shard tsdb;

  @BeforeAll
  void fill(@TempDir Path directory) throws Exception {
    shard = BlockShard.open(directory);
    tsdb = shard.tsdb();
    append(BlockShard.BASE_MS);
    var _ = shard.block(0);
    append(HEAD_MS);
  }

  private void append(long timestampMs) {
    SampleBatch.Builder batch = new SampleBatch.Builder();
    for (int i = 0; i < SERIES; i++) {
      batch.series(Labels.of("i", i + "x".repeat(VALUE_CHARS))).sample(timestampMs, 0);
    }
    tsdb.append(batch.build());
    tsdb.publish(shard.applied() + 1);
  }

  @AfterAll
  void close() throws Exception {
    shard.close();
  }

  private static long allocatedBytes() {
    return ((ThreadMXBean) ManagementFactory.getThreadMXBean()).getCurrentThreadAllocatedBytes();
  }

  @ParameterizedTest
  @EnumSource
  void aSelectionIsChargedWithItsLabelsUntilItIsClosed(Place place) {
    Budget budget = new Budget(Long.MAX_VALUE, Integer.MAX_VALUE);
    try (SelectedSeries selected = tsdb.select(place.times(1), SERIES, budget)) {
      assertThat(selected.series().getFirst()).hasSize(SERIES);
      assertThat(budget.bytes / SERIES).isBetween(VALUE_CHARS + 100L, VALUE_CHARS + 400L);
    }
    assertThat(budget.bytes).isZero();
  }

  @ParameterizedTest
  @EnumSource
  void manySelectorsAreRefusedBeforeTheirMemoryIsTaken(Place place) {
    Budget budget = new Budget(2 << 20, Integer.MAX_VALUE);
    long beforeBytes = allocatedBytes();
    assertThatThrownBy(() -> tsdb.select(place.times(400), Integer.MAX_VALUE, budget))
        .isInstanceOf(Refused.class);
    assertThat(allocatedBytes() - beforeBytes).as("garbage included").isLessThan(32 << 20);
    assertThat(budget.bytes).isZero();
  }

  @ParameterizedTest
  @EnumSource
  @Slow
  void aLookupKeepsOnlyItsResultHoweverManySelectorsItHas(Place place) {
    Budget budget = new Budget(6 << 20, Integer.MAX_VALUE);
    assertThat(tsdb.labelValues("i", place.times(10), new BudgetScope(budget))).hasSize(SERIES);
    assertThat(budget.bytes / SERIES).isBetween((long) VALUE_CHARS, VALUE_CHARS + 100L);

    BudgetScope small = new BudgetScope(new Budget(2 << 20, Integer.MAX_VALUE));
    assertThat(tsdb.labelNames(place.times(10), small)).containsExactly("i");
    assertThatThrownBy(() -> tsdb.labelValues("i", place.times(1), small))
        .isInstanceOf(Refused.class);
  }

  @ParameterizedTest
  @EnumSource
  void allValuesAreChargedAndRefusedEarly(Place place) {
    long maxMs = place.maxMs + BlockShard.RANGE_MS; // with the whole block
    List<Selection> all = List.of(new Selection(List.of(), place.minMs, maxMs));
    Budget budget = new Budget(4 << 20, Integer.MAX_VALUE);
    assertThat(tsdb.labelValues("i", all, new BudgetScope(budget))).hasSize(SERIES);
    assertThat(budget.bytes / SERIES).isBetween((long) VALUE_CHARS, VALUE_CHARS + 100L);

    BudgetScope small = new BudgetScope(new Budget(1 << 19, Integer.MAX_VALUE));
    long beforeBytes = allocatedBytes();
    assertThatThrownBy(() -> tsdb.labelValues("i", all, small)).isInstanceOf(Refused.class);
    assertThat(allocatedBytes() - beforeBytes).as("garbage included").isLessThan(2 << 20);
  }

  @ParameterizedTest
  @EnumSource
  void theDeadlineIsCheckedWhileSeriesAreRead(Place place) {
    int checks = 20; // more than a read of a few series makes
    Budget budget = new Budget(Long.MAX_VALUE, checks);
    assertThatThrownBy(() -> tsdb.select(place.times(1), SERIES, budget))
        .isInstanceOf(Refused.class);
    assertThat(budget.bytes).isZero();

    BudgetScope lookup = new BudgetScope(new Budget(Long.MAX_VALUE, checks));
    assertThatThrownBy(() -> tsdb.labelNames(place.times(1), lookup)).isInstanceOf(Refused.class);
  }

  @ParameterizedTest
  @EnumSource
  void aLimitSparesTheMemoryOfTheRest(Place place) {
    List<Selection> ten = List.of(new Selection(List.of(), place.minMs, place.maxMs, 10));
    Budget budget = new Budget(2 << 20, Integer.MAX_VALUE);
    try (SelectedSeries selected = tsdb.select(ten, SERIES, budget)) {
      assertThat(selected.series().getFirst()).hasSize(10);
    }
    assertThat(tsdb.labelValues("i", ten, new BudgetScope(budget))).hasSize(10);
  }
}
