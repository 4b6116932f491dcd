package io.rafttsdb.storage.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.api.BackgroundWork.Kind;
import io.rafttsdb.storage.api.BackgroundWork.Permit;
import java.io.Closeable;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class BackgroundWorkTest {

  @ParameterizedTest
  @ValueSource(ints = {3, 5, 7, 19})
  void allKindsTogetherStayWithinTheShare(int jobs) {
    BackgroundWork work = new BackgroundWork(jobs, 800, () -> 0);
    for (Kind kind : Kind.values()) {
      for (int shard = 0; shard < 64; shard++) {
        var _ = work.tryBegin(kind);
      }
    }
    assertThat(work.memoryBytes()).isEqualTo(jobs * BackgroundWork.JOB_BYTES);
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 5})
  void aMergeTakesNeitherThePermitNorTheRateOfOtherWork(int jobs) throws InterruptedException {
    BackgroundWork work = new BackgroundWork(jobs, 800, () -> 0);
    try (Permit _ = work.begin(Kind.MERGE)) {
      long _ = work.writing(Kind.MERGE).reserve(1 << 20, 0);
      long _ = work.reading(Kind.MERGE).reserve(1 << 20, 0);
      assertThat(work.tryBegin(Kind.MERGE)).isEmpty();
      for (Kind kind : new Kind[] {Kind.CUT, Kind.BACKUP, Kind.IMPORT, Kind.SCRUB}) {
        work.tryBegin(kind).orElseThrow().close();
        assertThat(work.writing(kind).reserve(1, 0)).isNotPositive();
        assertThat(work.reading(kind).reserve(1, 0)).isNotPositive();
      }
    }
    assertThat(work.memoryBytes()).isZero();
  }

  @Test
  void theScrubGetsWhatAllShardsNeedWithinTheBackgroundRate() throws IOException {
    BackgroundWork work = new BackgroundWork(3, 800, () -> 0);
    try (Closeable _ = work.addScrubDemand(() -> 90);
        Closeable _ = work.addScrubDemand(() -> 200)) {
      assertThat(work.scrubBytesPerSecond()).isEqualTo(290);
      try (Closeable _ = work.addScrubDemand(() -> Double.POSITIVE_INFINITY)) {
        assertThat(work.scrubBytesPerSecond()).isEqualTo(800);
      }
    }
    assertThat(work.scrubBytesPerSecond()).isEqualTo(100);
  }
}
