package io.rafttsdb.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.ratis.protocol.RaftGroupId;
import org.junit.jupiter.api.Test;

class CampaignPaceTest {
  private final RaftGroupId one = RaftGroupId.valueOf(new UUID(0, 1));
  private final RaftGroupId other = RaftGroupId.valueOf(new UUID(0, 2));
  private final CampaignPace pace = new CampaignPace();

  @Test
  void groupsTakeTurnsOnlyWhileAnswersAreLate() {
    long late = CampaignPace.PAUSE_NANOS_MAX;
    assertThat(pace.mayAsk(other, 0)).isTrue();
    assertThat(pace.mayAsk(one, 0)).isTrue();
    IntStream.range(0, 100).forEach(_ -> pace.ended(0, CampaignPace.SLOW_NANOS));
    assertThat(pace.mayAsk(one, 1)).as("the same round").isTrue();
    assertThat(pace.mayAsk(other, 1)).isFalse();
    assertThat(pace.mayAsk(one, late - 1)).isFalse();
    assertThat(pace.mayAsk(other, late)).isTrue();
    IntStream.range(0, 4).forEach(_ -> pace.ended(0, 0));
    pace.ended(0, late); // a dead peer
    assertThat(pace.mayAsk(one, late)).isTrue();
  }
}
