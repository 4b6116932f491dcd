package io.rafttsdb.raft.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.SnapshotTaker;
import io.rafttsdb.storage.api.BlockPolicy;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ScrubRoundsTest {

  private static final long RANGE_MS = Settings.BLOCK_RANGE_DEFAULT_MS;

  @TempDir private Path directory;
  private Shard shard;
  private ScrubRounds rounds;
  private long nowMs = 1000;

  @BeforeEach
  void buildThreeBlocks() throws Exception {
    open();
    shard.configure(new Settings(RANGE_MS, 0));
    for (int i = 0; i < 5; i++) {
      shard.append(
          new SampleBatch.Builder()
              .series(Labels.of("__name__", "m"))
              .sample(i * RANGE_MS, 0)
              .build());
    }
    for (int i = 1; i <= 3; i++) {
      Ulid ulid = new Ulid(1, i);
      shard.cut(i * RANGE_MS, ulid);
      shard.publish(i);
      assertThat(shard.blocks().keepCuts()).isTrue();
      shard.built(ulid, Objects.requireNonNull(shard.blocks().pendingFacts().get(ulid)));
    }
    shard.publish(4);
    long _ = shard.snapshots().takeLast(1, 4);
  }

  private void open() throws IOException {
    shard =
        Shard.open(
            new Shard.Options(
                directory,
                new UUID(1, 2),
                "test",
                () -> Long.MAX_VALUE,
                _ -> false,
                List::of,
                BlockPolicy.DEFAULT,
                1,
                new SnapshotTaker.Schedule(1, Duration.ZERO, Duration.ZERO, 1),
                List.of(),
                Runnable::run,
                System::nanoTime));
    rounds =
        new ScrubRounds(
            shard.blocks(), directory, () -> Instant.ofEpochMilli(nowMs), () -> nowMs * 1_000_000);
  }

  @AfterEach
  void close() throws IOException {
    shard.close();
  }

  private void restart() throws IOException {
    close();
    nowMs += 1000;
    open();
  }

  private long scrubWhatIsDue() throws InterruptedException {
    long before = shard.blocks().stats().scrubbed();
    for (int steps = 0; rounds.step(); steps++) {
      assertThat(steps).isLessThan(10);
    }
    return shard.blocks().stats().scrubbed() - before;
  }

  @Test
  void aNodeThatRestartsAfterEveryBlockCompletesItsRound() throws Exception {
    for (int i = 0; i < 4; i++) {
      assertThat(rounds.completedMs()).isZero();
      assertThat(rounds.ageMs()).isEqualTo(i * 1000L);
      assertThat(rounds.step()).isTrue();
      restart();
    }
    assertThat(rounds.completedMs()).isEqualTo(4000);
    assertThat(rounds.ageMs()).isEqualTo(1000);
  }

  @Test
  void aRoundBeginsADayAfterTheLastBeganOrOnRequest() throws Exception {
    assertThat(rounds.step()).isTrue();
    nowMs += ScrubRounds.PERIOD.toMillis() - 1;
    assertThat(scrubWhatIsDue()).isEqualTo(2);
    nowMs++;
    assertThat(scrubWhatIsDue()).isEqualTo(3);
    long request = shard.blocks().requestScrub();
    assertThat(scrubWhatIsDue()).isEqualTo(3);
    assertThat(shard.blocks().scrubReport().done()).isEqualTo(request);
  }

  @Test
  void aRoundThatCouldNotOpenABlockIsNotFull() throws Exception {
    Path index = directory.resolve("blocks/" + new Ulid(1, 2) + "/index");
    Files.delete(index);
    Files.createSymbolicLink(index, index);
    assertThat(scrubWhatIsDue()).isEqualTo(2);
    assertThat(rounds.completedMs()).isZero();
    assertThat(shard.blocks().scrubReport().damaged()).isEqualTo(1);
  }

  @Test
  void aDamagedMarkOnlyMakesTheRoundStartOver() throws Exception {
    assertThat(rounds.step()).isTrue();
    Path file = directory.resolve(ScrubMark.FILE_NAME);
    byte[] bytes = Files.readAllBytes(file);
    bytes[15] ^= 1;
    Files.write(file, bytes);
    restart();
    assertThat(scrubWhatIsDue()).isEqualTo(3);
  }

  @Test
  void theMarkHasTheDocumentedLayout() throws IOException {
    new ScrubMark(5, true, Optional.of(new Ulid(6, 7))).write(directory);
    assertThat(HexFormat.of().formatHex(Files.readAllBytes(directory.resolve("scrub"))))
        .startsWith(
            "525453430000000100000003" + "0000000000000005" + "00000000000000060000000000000007")
        .hasSize(80);
  }
}
