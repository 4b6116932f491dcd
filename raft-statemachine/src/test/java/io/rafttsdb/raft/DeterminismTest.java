package io.rafttsdb.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.command.CommandCodec;
import io.rafttsdb.command.LogCommand;
import io.rafttsdb.raft.CommandApplier.AppliedEntry;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardInternals;
import io.rafttsdb.storage.file.Disk.DiskFile;
import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.head.HeadSnapshot;
import io.rafttsdb.storage.head.ImageWriter;
import io.rafttsdb.storage.model.ClusterVersions;
import io.rafttsdb.storage.model.Exemplar;
import io.rafttsdb.storage.model.IngestSettings;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.MetricMetadata;
import io.rafttsdb.storage.model.MetricMetadata.MetricType;
import io.rafttsdb.storage.model.Replica;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SampleBatch.Sender;
import io.rafttsdb.storage.model.Samples;
import io.rafttsdb.storage.model.Settings;
import io.rafttsdb.storage.shard.ShardState;
import io.rafttsdb.storage.shard.part.Blocks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The same encoded entries on two engines, one of which restarts from snapshots at random points
 * and replays what came after: results and states stay equal.
 */
class DeterminismTest {
  private static final int ENTRIES = 300;
  private static final int SERIES = 40;
  private static final long SEEDS_FIXED = 24;
  private static final long RANGE_MS = 600_000;

  @TempDir Path directory;

  static LongStream seeds() {
    return LongStream.concat(LongStream.range(0, SEEDS_FIXED), new SplittableRandom().longs(4));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aRestartFromASnapshotChangesNothing(long seed) throws Exception {
    RandomGenerator random = new SplittableRandom(seed);
    CommandApplier applier = new CommandApplier();
    Shard steady = new Shard();
    Shard restarting = new Shard();
    List<byte[]> log = new ArrayList<>();
    Path image = directory.resolve("head");
    int imageEnd = -1; // entries that the image holds
    for (int i = 0; i < ENTRIES; i++) {
      byte[] entry = entry(i, random, steady);
      log.add(entry);
      AppliedEntry expected = applier.apply(steady, i, CommandCodec.decode(entry));
      assertThat(applier.apply(restarting, i, CommandCodec.decode(entry))).isEqualTo(expected);
      if (random.nextInt(20) == 0) {
        byte[] hash = writeImage(restarting, image);
        assertThat(hash).isEqualTo(steady.snapshot().stateHash());
        imageEnd = i + 1;
      }
      if (imageEnd > 0 && random.nextInt(25) == 0) {
        restarting = new Shard(ShardState.load(image, Blocks.NONE));
        assertThat(restarting.publishedIndex()).isEqualTo(imageEnd - 1);
        for (int replayed = imageEnd; replayed <= i; replayed++) {
          applier.apply(restarting, replayed, CommandCodec.decode(log.get(replayed)));
        }
      }
    }
    assertThat(restarting.snapshot().stateHash()).isEqualTo(steady.snapshot().stateHash());
    assertThat(applier.samplesStored.sum()).isGreaterThan(2 * ENTRIES);
    assertThat(applier.attachments.stored.sum()).isGreaterThan(ENTRIES);
    assertThat(applier.attachments.outOfOrder.sum()).isPositive();
    assertThat(steady.attachmentStats().metadataCount()).isEqualTo(5);
    assertThat(restarting.metadata()).isEqualTo(steady.metadata());
    assertThat(restarting.exemplars(List.of(List.of()), Long.MIN_VALUE, Long.MAX_VALUE))
        .isEqualTo(steady.exemplars(List.of(List.of()), Long.MIN_VALUE, Long.MAX_VALUE));
    if (seed >= 0 && seed < SEEDS_FIXED) {
      assertThat(steady.cutUpToMs()).isGreaterThan(TestCluster.START_MS);
    }
  }

  /** Returns the state hash. */
  private static byte[] writeImage(Shard shard, Path file) throws IOException {
    Files.deleteIfExists(file);
    try (HeadSnapshot head = ShardInternals.state(shard).head().snapshot();
        DiskFile image = new LocalDisk().create(file)) {
      return ImageWriter.write(head, image, Set.of());
    }
  }

  private static byte[] entry(int index, RandomGenerator random, Shard tsdb) {
    if (index == 0 || random.nextInt(60) == 0) {
      Settings settings =
          new Settings(
              index == 0 || random.nextBoolean() ? RANGE_MS : 2 * RANGE_MS,
              random.nextBoolean() ? 0 : 2 * RANGE_MS);
      return CommandCodec.encode(
          new LogCommand.Configure(
              tsdb.clusterVersion() < ClusterVersions.REPLICAS
                  ? settings
                  : settings.with(ingest(random))));
    }
    if (index % 50 == 49 && tsdb.clusterVersion() < ClusterVersions.KNOWN) {
      return CommandCodec.encode(new LogCommand.ClusterVersion(tsdb.clusterVersion() + 1));
    }
    if (random.nextInt(6) == 0) {
      return CommandCodec.encode(RandomPlans.next(random, tsdb));
    }
    if (random.nextInt(60) == 0) {
      return new byte[] {1, 1, (byte) random.nextInt(128), 3};
    }
    List<SampleBatch> requests = new ArrayList<>();
    for (int count = 1 + random.nextInt(4); count > 0; count--) {
      requests.add(request(index, random, tsdb));
    }
    return CommandCodec.encode(new LogCommand.Append(requests));
  }

  private static IngestSettings ingest(RandomGenerator random) {
    return IngestSettings.DEFAULT.with(
        Map.of(
            IngestSettings.SERIES_MAX, "" + (random.nextBoolean() ? 0 : SERIES / 2),
            IngestSettings.SERIES_OF_METRIC_MAX, "" + (random.nextBoolean() ? 0 : SERIES / 3)));
  }

  /** Mostly in order; with repeats, duplicates, samples that are too old, and refs of nothing. */
  private static SampleBatch request(int index, RandomGenerator random, Shard tsdb) {
    SampleBatch.Builder batch = new SampleBatch.Builder();
    for (int rows = random.nextInt(30); rows > 0; rows--) {
      Labels labels = Labels.of("__name__", "m", "i", "" + random.nextInt(SERIES));
      long ref = tsdb.refOf(labels);
      if (ref == SampleBatch.NO_REF || random.nextInt(10) == 0) {
        batch.series(labels);
      } else {
        batch.series(random.nextInt(500) == 0 ? 1_000_000 : ref);
      }
      if (tsdb.clusterVersion() >= ClusterVersions.REPLICAS && random.nextInt(3) != 0) {
        Replica replica = new Replica("c", "r" + random.nextInt(3));
        batch.sender(new Sender(replica, random.nextInt(10) == 0));
      }
      for (int samples = random.nextInt(4); samples > 0; samples--) {
        long step = random.nextInt(12) == 0 ? random.nextInt(-500, 10) : random.nextInt(3);
        if (tsdb.clusterVersion() >= ClusterVersions.START_TIMES && random.nextInt(4) == 0) {
          long startStep = step - random.nextInt(1, 100);
          batch.sample(TestCluster.START_MS + (index + startStep) * 15_000, 0).asStart();
        }
        batch.sample(TestCluster.START_MS + (index + step) * 15_000, value(random));
      }
      if (random.nextInt(3) == 0) {
        batch.exemplar(exemplar(index - random.nextInt(2), random));
      }
    }
    if (random.nextInt(10) == 0) {
      batch.metadata(
          new MetricMetadata(
              "m" + random.nextInt(5), MetricType.GAUGE, "h" + random.nextInt(4), ""));
    }
    return batch.build();
  }

  private static Exemplar exemplar(int index, RandomGenerator random) {
    Labels labels = Labels.of("trace_id", "t".repeat(random.nextInt(125)) + random.nextInt(9));
    return new Exemplar(labels, TestCluster.START_MS + index * 15_000L, value(random));
  }

  private static long value(RandomGenerator random) {
    return switch (random.nextInt(5)) {
      case 0 -> Samples.STALE;
      case 1 -> random.nextLong();
      default -> Double.doubleToRawLongBits(random.nextInt(3));
    };
  }
}
