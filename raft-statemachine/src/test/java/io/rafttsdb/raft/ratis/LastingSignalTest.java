package io.rafttsdb.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class LastingSignalTest {

  @Test
  void signalsBeforeTheWaitEndItOnce() throws InterruptedException {
    LastingSignal signal = new LastingSignal("test");
    signal.signal();
    signal.signal();
    assertThat(signal.await(1, TimeUnit.MILLISECONDS)).isTrue();
    assertThat(signal.await(1, TimeUnit.MILLISECONDS)).isFalse();
  }
}
