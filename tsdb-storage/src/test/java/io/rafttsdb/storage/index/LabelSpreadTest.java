package io.rafttsdb.storage.index;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.rafttsdb.storage.model.Labels;
import org.junit.jupiter.api.Test;

class LabelSpreadTest {
  @Test
  void seriesAreVisitedForACountOnlyWhileSomeAreDropped() {
    LabelIndex index = new LabelIndex();
    for (int ref = 1; ref <= 3; ref++) {
      var _ = index.add(ref, Labels.of("id", "" + ref, "job", "a"));
    }
    assertThat(index.countsOfLive(4, 3, _ -> fail("visited")).seriesOf("job", "a")).isEqualTo(3);
    assertThat(index.countsOfLive(4, 2, ref -> ref != 2).seriesOf("job", "a")).isEqualTo(2);
  }

  @Test
  void followsAddedAndRemovedSeries() {
    LabelIndex index = new LabelIndex();
    for (int ref = 1; ref <= 200; ref++) {
      var _ = index.add(ref, Labels.of("id", "" + ref, "job", "a", "pod", "" + (ref - 1) / 10));
    }
    assertThat(index.counts(201).spread().labels())
        .containsExactly(200L, 0L, 0L, 0L, 20L, 0L, 0L, 1L);
    assertThat(index.removal().step(Long.MAX_VALUE, ref -> ref <= 12)).isTrue();
    assertThat(index.counts(201).spread().labels())
        .containsExactly(12L, 1L, 0L, 0L, 2L, 0L, 0L, 0L);
    assertThat(index.counts(201).spread().bytes()).isPositive();
    assertThat(index.removal().step(Long.MAX_VALUE, _ -> false)).isTrue();
    assertThat(index.counts(201).spread().bytes()).isZero();
  }
}
