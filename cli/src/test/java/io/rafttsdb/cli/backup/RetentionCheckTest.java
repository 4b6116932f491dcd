package io.rafttsdb.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.cli.backup.RetentionCheck.Loss;
import io.rafttsdb.cli.backup.RetentionCheck.Span;
import io.rafttsdb.storage.api.Settings;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class RetentionCheckTest {

  private static final Instant NOW = Instant.parse("2026-06-30T00:00:00Z");

  private static RetentionCheck check(String time, String size, Span... stored) throws IOException {
    return new RetentionCheck(new Settings(1000, 0), 1, List.of(stored), NOW)
        .withSettings(
            Map.of(
                "block_range",
                "2h",
                "block_range_factor",
                "2",
                "retention_time",
                time,
                "retention_size",
                size));
  }

  private static Span hoursAgo(long from, long to, long sizeBytes) {
    return new Span(
        NOW.minus(Duration.ofHours(from)).toEpochMilli(),
        NOW.minus(Duration.ofHours(to)).toEpochMilli(),
        sizeBytes);
  }

  @Test
  void ageIsMeasuredFromTheClockAndNotFromTheNewestBlock() throws IOException {
    List<Span> old = List.of(hoursAgo(50, 48, 1), hoursAgo(26, 24, 1));
    assertThat(check("1d", "none").losses(old))
        .map(Loss::toString)
        .containsExactly(
            "retention_time=1d would drop samples of 2 blocks, from 2026-06-27T22:00:00Z to"
                + " 2026-06-29T00:00:00Z");
    assertThat(check("1d", "none").losses(old).getFirst().sufficient())
        .isEqualTo("retention_time=3d");
    assertThat(check("3d", "none").losses(old)).isEmpty();
    assertThat(check("none", "none").losses(old)).isEmpty();
  }

  @Test
  void aBlockAcrossTheLimitIsKeptUnlessItIsSplit() throws IOException {
    // The longest compaction range is 16 hours, and a multiple of it was 240 hours ago.
    assertThat(check("245h", "none").losses(List.of(hoursAgo(250, 234, 1)))).isEmpty();
    assertThat(check("10d", "none").losses(List.of(hoursAgo(250, 234, 1)))).hasSize(1);
    assertThat(check("10d", "none").losses(List.of(hoursAgo(300, 0, 1))))
        .map(Loss::to)
        .containsExactly(NOW.minus(Duration.ofDays(10)));
  }

  @Test
  void sizesAreAddedUpFromTheNewestBlockAndIncludeTheStoredOnes() throws IOException {
    Span stored = hoursAgo(4, 2, 500);
    Span older = hoursAgo(6, 4, 500);
    Span newer = hoursAgo(2, 0, 501);
    assertThat(check("none", "1000B", stored).losses(List.of(older))).isEmpty();
    assertThat(check("none", "999B", stored).losses(List.of(older)))
        .flatMap(Loss::blocks)
        .containsExactly(older);
    assertThat(check("none", "1000B", stored).losses(List.of(older, newer)))
        .flatMap(Loss::blocks)
        .containsExactly(older, stored);
    assertThat(check("none", "500B", older).withStoredFrom(older.endMs()).losses(List.of(older)))
        .isEmpty();
  }
}
