package io.rafttsdb.raft.ratis;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class RatisInternalsTest {

  @Test
  void thisVersionOfRatisHasAllThatIsUsed() {
    assertThatCode(RatisInternals::resolve).doesNotThrowAnyException();
  }

  @Test
  void theRightNameWithOtherTypesIsRefused() {
    assertThatThrownBy(() -> RatisInternals.method(Silence.class, void.class, "asked", int.class))
        .hasMessageContaining("Silence.asked(int)void");
    assertThatThrownBy(() -> RatisInternals.method(Silence.class, int.class, "asked", long.class))
        .hasMessageContaining("Silence.asked(long)int");
    assertThatThrownBy(() -> RatisInternals.field(Silence.class, int.class, "limitNanos"))
        .hasMessageContaining("Silence.limitNanos of type int");
  }
}
