package io.rafttsdb.node.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.command.LogCommand;
import io.rafttsdb.command.LogCommand.CommandResult;
import io.rafttsdb.node.read.SelectSeries;
import io.rafttsdb.node.read.ShardSet;
import io.rafttsdb.node.simulation.Ledger.Place;
import io.rafttsdb.raft.duty.LeaderDuties;
import io.rafttsdb.raft.duty.Quorum;
import io.rafttsdb.raft.duty.UlidSource;
import io.rafttsdb.storage.BlockImport;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.ShardSnapshot;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.BlockLabels;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.ShardRouting;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.ClusterRetention;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.manifest.RetentionStep;
import io.rafttsdb.storage.manifest.ShardHistory;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.SeriesView;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.testing.SeededTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/**
 * A large, a small, an idle and an empty shard, which work at random and see each other at random.
 */
final class OneBeginningTest {
  private static final long RANGE_MS = Settings.BLOCK_RANGE_DEFAULT_MS;
  private static final long START_MS = 1000 * RANGE_MS;
  private static final List<Integer> SERIES_BY_SHARD = List.of(12, 2, 1, 0);
  private static final int IDLE_SHARD = 2;
  private static final int RANGES = 40;

  private final List<Leader> shards = new ArrayList<>();
  private final Map<Long, Set<Labels>> written = new HashMap<>();
  private final UlidSource names =
      new UlidSource(() -> Instant.ofEpochMilli(2 * START_MS), new SplittableRandom(1), () -> true);

  @SeededTest(8)
  void anAnswerHasAllSeriesOfATimeOrNone(long seed, @TempDir Path directory) throws Exception {
    SplittableRandom random = new SplittableRandom(seed);
    for (int i = 0; i < SERIES_BY_SHARD.size(); i++) {
      shards.add(new Leader(directory.resolve("shard" + i)));
    }
    BlockEncoding encoding = random.nextBoolean() ? BlockEncoding.DENSE : BlockEncoding.PROMETHEUS;
    configure(Settings.UNLIMITED, Settings.UNLIMITED, encoding);
    int limitedFrom = random.nextInt(RANGES / 2);
    long limitMs = seed % 2 == 0 ? Settings.UNLIMITED : random.nextInt(5, 25) * RANGE_MS;
    long limitBytes = seed % 4 == 1 ? Settings.UNLIMITED : random.nextInt(8_000, 25_000);
    for (int range = 0; range < RANGES; range++) {
      if (range == limitedFrom) {
        configure(limitMs, limitBytes, encoding);
      }
      for (int i = 0; i < (range < 8 ? IDLE_SHARD + 1 : IDLE_SHARD); i++) {
        shards
            .get(i)
            .commit(new LogCommand.Append(List.of(batch(i, START_MS + range * RANGE_MS, random))));
      }
      for (Leader shard : shards) {
        if (random.nextInt(4) > 0) {
          shard.work(shards.stream().filter(_ -> random.nextInt(4) > 0).toList());
        }
      }
    }
    settle();
    long beginningMs = Collections.min(checkedTimes());
    assertThat(beginningMs).isGreaterThan(START_MS);
    assertThat(blockBytes()).isLessThanOrEqualTo(limitBytes);
    assertThat(checkedTimes())
        .containsAll(written.keySet().stream().filter(ms -> ms >= beginningMs).toList());
    for (Leader shard : shards) {
      assertThat(Ledger.samples(shard.storage).keySet())
          .map(Place::timestampMs)
          .allMatch(ms -> ms >= beginningMs);
    }

    configure(Settings.UNLIMITED, Settings.UNLIMITED, encoding);
    importRange(beginningMs - RANGE_MS, directory.resolve("import"), random);
    settle();
    assertThat(Collections.min(checkedTimes())).isEqualTo(beginningMs - RANGE_MS);
  }

  @AfterEach
  void close() throws IOException {
    for (Leader shard : shards) {
      shard.replica.close();
    }
  }

  private void configure(long limitMs, long limitBytes, BlockEncoding encoding) {
    Settings settings = new Settings(RANGE_MS, 0, limitMs, limitBytes, 2).with(encoding);
    shards.forEach(shard -> shard.commit(new LogCommand.Configure(settings)));
  }

  private SampleBatch batch(int shard, long fromMs, SplittableRandom random) {
    SampleBatch.Builder batch = new SampleBatch.Builder();
    IntStream.iterate(0, id -> id + 1)
        .mapToObj(id -> Labels.of(Labels.METRIC_NAME, "m", "id", "" + id))
        .filter(labels -> ShardRouting.shardOf(labels, shards.size()) == shard)
        .limit(SERIES_BY_SHARD.get(shard))
        .forEach(labels -> {
          batch.series(labels);
          for (long ms = fromMs; ms < fromMs + RANGE_MS; ms += RANGE_MS / 8) {
            batch.sample(ms, Double.doubleToRawLongBits(random.nextDouble()));
            written.computeIfAbsent(ms, _ -> new HashSet<>()).add(labels);
          }
        });
    return batch.build();
  }

  /**
   * Only the small shard gets samples, so that any that the others had merely hidden would show.
   */
  private void importRange(long fromMs, Path directory, SplittableRandom random) throws Exception {
    written.keySet().removeIf(ms -> ms < fromMs + RANGE_MS);
    Ulid name = names.next();
    try (Shard other = new Shard()) {
      other.configure(new Settings(RANGE_MS, 0));
      other.append(batch(1, fromMs, random));
      other.publish(0);
      try (ShardSnapshot snapshot = other.snapshot()) {
        snapshot.writeBlocks(Files.createDirectories(directory), name);
      }
    }
    List<ShardFiles> files = shards.stream().map(shard -> shard.storage.files()).toList();
    try (BlockImport staging =
        ShardFiles.beginImport(directory.resolve(name.toString()), BlockLabels.NONE, files)) {
      for (BackupBlock piece : staging.stage(1, names::next).pieces()) {
        shards
            .get(1)
            .commit(
                new LogCommand.ImportBlock(
                    piece.ulid(), piece.minMs(), piece.endMs(), piece.facts(), piece.encoding()));
      }
    }
  }

  private void settle() throws InterruptedException {
    for (long before = -1; before != entries(); ) {
      before = entries();
      for (Leader shard : shards) {
        shard.work(shards);
      }
    }
  }

  private long entries() {
    return shards.stream().mapToLong(shard -> shard.storage.publishedIndex()).sum();
  }

  private long blockBytes() {
    return shards.stream()
        .mapToLong(shard -> shard.storage.manifest().share(BlockFacts::sizeBytes))
        .sum();
  }

  /** Reads through the chunks, as from another node. */
  private Set<Long> checkedTimes() {
    Selection all = new Selection(List.of(), Long.MIN_VALUE, Long.MAX_VALUE);
    Map<Long, Set<Labels>> found = new HashMap<>();
    ShardSet read = ShardSet.of(shards.stream().<ShardReader>map(shard -> shard.storage).toList());
    read.ask(
        new SelectSeries(List.of(all), Integer.MAX_VALUE, true),
        null,
        RequestBudget.UNLIMITED,
        answer -> {
          try (answer) {
            for (SeriesView series : answer.result().series().getFirst()) {
              List<SeriesView.EncodedChunk> chunks = new ArrayList<>();
              SeriesView.ChunkStream stream = series.chunks();
              for (var chunk = stream.next(); chunk != null; chunk = stream.next()) {
                chunks.add(chunk);
              }
              SampleCursor cursor = ShardReader.ofChunks(series.labels(), chunks, all).samples();
              while (cursor.next()) {
                found
                    .computeIfAbsent(cursor.timestampMs(), _ -> new HashSet<>())
                    .add(series.labels());
              }
            }
          }
        });
    found.forEach(
        (ms, series) -> assertThat(series).as("series at %d", ms).isEqualTo(written.get(ms)));
    assertThat(read.warnings(() -> List.of(all))).isEmpty();
    return found.keySet();
  }

  /** A shard with a single replica. */
  private final class Leader implements Quorum {
    final SimulatedReplica replica;
    final Shard storage;

    Leader(Path directory) throws IOException {
      replica = new SimulatedReplica(directory, SERIES_BY_SHARD.size(), () -> 0);
      storage = replica.storage();
      for (int version = 1; version <= ClusterVersions.KNOWN; version++) {
        commit(new LogCommand.ClusterVersion(version));
      }
    }

    void commit(LogCommand command) {
      assertThat(replica.apply(storage.publishedIndex() + 1, command).command())
          .isEqualTo(new CommandResult.Done());
    }

    void work(List<Leader> answering) throws InterruptedException {
      LeaderDuties duties = new LeaderDuties(storage, this, _ -> true, List::of, names, () -> 0);
      List<ShardHistory> seen =
          answering.stream()
              .map(each -> BlockDuties.historyOf(each.storage, shards.size()))
              .toList();
      duties.retention().carryOut(new ClusterRetention(seen, RANGE_MS, names.trustedNowMs()));
      duties.round();
      replica.buildBlocks();
      duties.round();
    }

    @Override
    public CompletableFuture<CommandResult> propose(LogCommand command) {
      if (command instanceof LogCommand.Retain(RetentionStep step)) {
        assertIsNeeded(step.upToMs());
      }
      commit(command);
      if (command instanceof LogCommand.Retain || command instanceof LogCommand.DropBlocks) {
        assertThat(checkedTimes()).isNotEmpty();
      }
      return CompletableFuture.completedFuture(new CommandResult.Done());
    }

    private void assertIsNeeded(long upToMs) {
      Settings settings = Objects.requireNonNull(storage.settings());
      long bytes =
          shards.stream()
              .flatMap(shard -> shard.storage.manifest().parts().stream())
              .filter(part -> part.endMs() >= upToMs)
              .mapToLong(ManifestPart::sizeBytes)
              .sum();
      assertThat(shards)
          .as("a shard that gives reason for a step to %d", upToMs)
          .anyMatch(shard ->
              bytes > settings.retentionBytes()
                  || shard.storage.beginning().atMs() >= upToMs
                  || Math.max(0, shard.storage.manifest().newestBlockEndMs()) - upToMs
                      >= settings.retentionMs());
    }

    @Override
    public boolean leads() {
      return true;
    }

    @Override
    public int voters() {
      return 1;
    }

    @Override
    public List<Map<Ulid, BlockFacts>> reports() {
      return List.of();
    }

    @Override
    public OptionalInt knownVersion() {
      return OptionalInt.of(ClusterVersions.KNOWN);
    }
  }
}
