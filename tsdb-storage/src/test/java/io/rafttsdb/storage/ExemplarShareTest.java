package io.rafttsdb.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.Refusal;
import io.rafttsdb.storage.api.Seal;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.compat.OldVersions;
import io.rafttsdb.storage.model.Exemplar;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SeriesExemplar;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ExemplarShareTest {

  @TempDir private Path root;

  private static int write(BlockShard shard, int from, int count) {
    SampleBatch.Builder batch =
        new SampleBatch.Builder().series(Labels.of("__name__", "m")).sample(from, 0);
    for (int i = 0; i < count; i++) {
      batch.exemplar(new Exemplar(Labels.EMPTY, from + i, 0));
    }
    var _ = shard.entry(tsdb -> tsdb.append(batch.build()));
    return shard.tsdb().attachmentStats().exemplarCount();
  }

  @Test
  void theLimitIsDividedAfterTheUpgradeAndARestartDecidesTheSame() throws IOException {
    Settings settings = new Settings(BlockShard.RANGE_MS, 0).with(Settings.SHARDS, 16);
    String hash;
    try (BlockShard shard = BlockShard.open(root)) {
      shard.raiseVersionTo(OldVersions.SCALE_OUT);
      var _ = shard.entry(tsdb -> tsdb.configure(settings));
      assertThat(write(shard, 0, 7000)).isEqualTo(7000);
      shard.raiseVersionTo(OldVersions.LONG_HISTORY);
      var _ = shard.snapshot();
      assertThat(write(shard, 7000, 1)).isEqualTo(6250);
      hash = shard.stateHash();
    }
    try (BlockShard shard = BlockShard.open(root)) {
      assertThat(shard.tsdb().attachmentStats().exemplarCount()).isEqualTo(7000);
      assertThat(write(shard, 7000, 1)).isEqualTo(6250);
      assertThat(shard.stateHash()).isEqualTo(hash);
    }
  }

  private static List<SeriesExemplar> sorted(List<SeriesExemplar> all) {
    return all.stream().sorted(Comparator.comparing(SeriesExemplar::series)).toList();
  }

  private static List<SeriesExemplar> saved(String metric, int from, int count) {
    Labels series = Labels.of("__name__", metric);
    return IntStream.range(from, from + count)
        .mapToObj(timeMs -> new SeriesExemplar(series, new Exemplar(Labels.EMPTY, timeMs, 0)))
        .toList();
  }

  @Test
  void ofRestoredAndWrittenExemplarsTheNewestStayHoweverOftenTheyCome() throws IOException {
    Settings settings = new Settings(BlockShard.RANGE_MS, 0).with(Settings.SHARDS, 16);
    try (BlockShard shard = BlockShard.open(root)) {
      shard.raiseVersionTo(ClusterVersions.FLOOR);
      var _ = shard.entry(tsdb -> tsdb.configure(settings));
      Optional<Refusal> early = shard.entry(tsdb -> tsdb.restoreExemplars(saved("m", 0, 1)));
      assertThat(early).isPresent();
      shard.raiseVersionTo(ClusterVersions.LATE_SAMPLES);
      assertThat(write(shard, 9000, 1000)).isEqualTo(1000);
      List<SeriesExemplar> newest = new ArrayList<>(saved("gone", 3750, 250));
      newest.addAll(saved("m", 4000, 6000));

      for (int run = 0; run < 2; run++) {
        var _ = shard.entry(tsdb -> tsdb.restoreExemplars(saved("m", 4000, 5000)));
        var _ = shard.entry(tsdb -> tsdb.restoreExemplars(saved("gone", 1000, 3000)));
        var _ = shard.entry(tsdb -> tsdb.restoreExemplars(saved("oldest", 0, 1000)));

        try (ShardSnapshot state = shard.tsdb().snapshot()) {
          assertThat(state.exemplars()).isEqualTo(sorted(newest));
        }
        assertThat(shard.tsdb().stats().seriesCount()).isOne();
      }
    }
  }

  @Test
  void aChildKeepsTheShareOfItsPiece() throws IOException {
    Seal seal = new Seal(Piece.WHOLE, List.of(1, 2, 3, 4));
    int owner =
        seal.children().stream()
            .filter(each -> seal.pieceOf(each).contains(Labels.of("__name__", "m")))
            .findFirst()
            .orElseThrow();
    try (BlockShard parent = BlockShard.open(root.resolve("parent"))) {
      parent.raiseVersionTo(OldVersions.LONG_HISTORY);
      assertThat(write(parent, 0, 26_000)).isEqualTo(26_000);
      assertThat(parent.seal(seal)).isEmpty();
      try (BlockShard child = parent.child(seal, owner)) {
        assertThat(write(child, 26_000, 1)).isEqualTo(25_000);
      }
    }
  }
}
