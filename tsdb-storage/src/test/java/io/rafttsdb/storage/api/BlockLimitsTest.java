package io.rafttsdb.storage.api;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BlockLimitsTest {

  private static final long HOUR = 3_600_000;
  private static final long DAY = 24 * HOUR;

  private static BlockLimits limits(long retentionMs, long retentionBytes, int shards) {
    return BlockLimits.of(new Settings(2 * HOUR, 0, retentionMs, retentionBytes, 2), shards);
  }

  @Test
  void aBlockIsAtMostATenthOfEitherRetention() {
    BlockLimits limits = limits(15 * DAY, 3000, 3);

    assertThat(limits.permits(0, 36 * HOUR, 100)).isTrue();
    assertThat(limits.permits(0, 36 * HOUR + 1, 100)).isFalse();
    assertThat(limits.permits(0, 36 * HOUR, 101)).isFalse();
    assertThat(limits.permits(Long.MIN_VALUE, Long.MAX_VALUE, 1)).isFalse();
    assertThat(limits(Settings.UNLIMITED, Settings.UNLIMITED, 3).longestMs()).isEqualTo(31 * DAY);
  }

  @Test
  void oneBlockRangeIsAlwaysPermitted() {
    BlockLimits limits = limits(HOUR, 1, 1);

    assertThat(limits.permits(HOUR, 3 * HOUR, Long.MAX_VALUE)).isTrue();
    assertThat(limits.rangesMs()).containsExactly(2 * HOUR);
  }

  @Test
  void aBlockIsSplitAtTheLongestRangeThatGivesPermittedPieces() {
    BlockLimits limits = limits(15 * DAY, 1000, 1);

    assertThat(limits.splitRangeMs(0, 12 * DAY, 100)).isEqualTo(32 * HOUR);
    assertThat(limits.splitRangeMs(0, 32 * HOUR, 101)).isEqualTo(16 * HOUR);
    assertThat(limits.splitRangeMs(0, 32 * HOUR, 401)).isEqualTo(4 * HOUR);
    assertThat(limits.splitRangeMs(0, 32 * HOUR, 1 << 30)).isEqualTo(2 * HOUR);
  }

  @Test
  void aPieceEndsAtTheNextMultipleOfTheRangeOrWithTheBlock() {
    assertThat(BlockLimits.pieceEndMs(-15, 100, 10)).isEqualTo(-10);
    assertThat(BlockLimits.pieceEndMs(10, 100, 10)).isEqualTo(20);
    assertThat(BlockLimits.pieceEndMs(91, 95, 10)).isEqualTo(95);
    assertThat(BlockLimits.pieceEndMs(Long.MAX_VALUE - 2, Long.MAX_VALUE, 10))
        .isEqualTo(Long.MAX_VALUE);
  }
}
