package io.rafttsdb.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardInternals;
import io.rafttsdb.storage.api.QueryFailure.MissingBlock;
import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.MetricMetadata.SelectedMetadata;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SelectedExemplars;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import io.rafttsdb.storage.model.SeriesView;
import io.rafttsdb.storage.model.Ulid;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/** What has to be so after each event, of states and of answers. */
final class SimulationChecks {
  private static final Selection ALL = new Selection(List.of(), Long.MIN_VALUE, Long.MAX_VALUE);

  private final SimulatedHistory history;
  private final Consumer<String> tally;

  /** By entry, the series that the first node named that was asked after it. */
  private final Map<Long, List<Labels>> series = new HashMap<>();

  /** By entry, the exemplars and metadata that the first node answered. */
  private final Map<Long, Attachments> attachments = new HashMap<>();

  private record Attachments(SelectedExemplars exemplars, SelectedMetadata metadata) {
    static Attachments of(Shard tsdb) {
      return new Attachments(
          tsdb.exemplars(List.of(List.of()), Long.MIN_VALUE, Long.MAX_VALUE), tsdb.metadata());
    }
  }

  /** What answers depend on; where none of it has changed they were checked already. */
  private record Seen(
      Shard tsdb, long index, List<Ulid> blocks, List<Ulid> inMemory, long flushed) {
    static Seen of(SimulatedNode node) {
      Shard tsdb = node.tsdb();
      return new Seen(
          tsdb,
          tsdb.publishedIndex(),
          node.process().store.names(),
          ShardInternals.state(tsdb).published().parts().stream()
              .map(part -> part.range().ulid())
              .toList(),
          node.flushed());
    }
  }

  private final Map<SimulatedNode, Seen> seen = new HashMap<>();

  SimulationChecks(SimulatedHistory history, Consumer<String> tally) {
    this.history = history;
    this.tally = tally;
  }

  /**
   * One history, as an engine has it that applied all of it without a block, and what a query
   * answers is a function of it, whatever became of blocks meanwhile.
   */
  void check(SimulatedNode node) {
    long index = node.applied();
    Seen now = Seen.of(node);
    if (index < 0 || now.equals(seen.put(node, now))) {
      return;
    }
    checkState(node, index);
    try {
      checkAnswer(node, index);
    } catch (MissingBlock e) {
      assertThat(node.isDamaged() || node.isBehindByTwo()).as("%s refuses: %s", node, e).isTrue();
      tally.accept("refused");
    } catch (UncheckedIOException e) {
      assertThat(e).hasCauseInstanceOf(CorruptFile.class);
      assertThat(node.isDamaged()).as("%s refuses: %s", node, e).isTrue();
      tally.accept("refused");
    }
  }

  /** The snapshot of this node, alone, gives state and answers back. */
  void checkStart(SimulatedNode node) {
    long index = node.applied();
    if (index < 0) {
      return;
    }
    checkState(node, index);
    if (!node.isDamaged()) {
      try {
        checkAnswer(node, index);
      } catch (MissingBlock e) {
        throw new AssertionError(node + " refuses after its start: " + e, e);
      }
    }
    tally.accept("started from a snapshot");
  }

  private void checkState(SimulatedNode node, long index) {
    assertThat(SimulatedHistory.Digest.of(node.tsdb()))
        .as("state of %s", node)
        .isEqualTo(history.entry(index).state());
  }

  private void checkAnswer(SimulatedNode node, long index) {
    Map<Labels, NavigableMap<Long, Long>> answer = samples(node.tsdb());
    Map<Labels, NavigableMap<Long, Long>> expected = history.entry(index).samples();
    if (!answer.equals(expected)) {
      throw new AssertionError("answer of " + node + ": " + difference(answer, expected));
    }
    List<Labels> named = node.tsdb().series(List.of(ALL));
    assertThat(named).as("series of %s", node).containsAll(answer.keySet());
    // A dense block and the parents that stand in for it may list other series without samples.
    if (!node.tsdb().manifest().hasDenseBlocks() || node.tsdb().manifest().deletes().isEmpty()) {
      assertThat(series.computeIfAbsent(index, first -> named))
          .as("series of %s", node)
          .isEqualTo(named);
    }
    Attachments answered = Attachments.of(node.tsdb());
    assertThat(attachments.computeIfAbsent(index, first -> answered))
        .as("exemplars and metadata of %s", node)
        .isEqualTo(answered);
    if (!answered.exemplars.series().isEmpty() && !answered.metadata.families().isEmpty()) {
      tally.accept("exemplars and metadata");
    }
  }

  private static String difference(
      Map<Labels, NavigableMap<Long, Long>> answer,
      Map<Labels, NavigableMap<Long, Long>> expected) {
    TreeSet<Labels> all = new TreeSet<>(answer.keySet());
    all.addAll(expected.keySet());
    StringBuilder text = new StringBuilder();
    for (Labels labels : all) {
      Set<Map.Entry<Long, Long>> more =
          new HashSet<>(answer.getOrDefault(labels, new TreeMap<>()).entrySet());
      Set<Map.Entry<Long, Long>> less =
          new HashSet<>(expected.getOrDefault(labels, new TreeMap<>()).entrySet());
      less.removeAll(answer.getOrDefault(labels, new TreeMap<>()).entrySet());
      more.removeAll(expected.getOrDefault(labels, new TreeMap<>()).entrySet());
      if (!more.isEmpty() || !less.isEmpty()) {
        text.append(labels + " has " + more + ", lacks " + less + "; ");
      }
    }
    return text.toString();
  }

  /** All samples, by series, each series with at least one. */
  private static Map<Labels, NavigableMap<Long, Long>> samples(Shard tsdb) {
    Map<Labels, NavigableMap<Long, Long>> all = new TreeMap<>();
    try (SelectedSeries selected = tsdb.select(List.of(ALL), Integer.MAX_VALUE)) {
      for (SeriesView view : selected.series().getFirst()) {
        NavigableMap<Long, Long> samples = new TreeMap<>();
        SampleCursor cursor = view.samples();
        while (cursor.next()) {
          if (samples.put(cursor.timestampMs(), cursor.valueBits()) != null) {
            throw new AssertionError("two samples at " + cursor.timestampMs());
          }
        }
        if (!samples.isEmpty()) {
          all.put(view.labels(), samples);
        }
      }
    }
    return all;
  }
}
