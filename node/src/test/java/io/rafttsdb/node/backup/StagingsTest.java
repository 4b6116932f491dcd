package io.rafttsdb.node.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.node.backup.CommandEndpoints.Stagings;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class StagingsTest {
  private static final Ulid BLOCK = new Ulid(1, 1);
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  private final Stagings stagings = new Stagings();

  @Test
  void aSlowBlockIsFetchedOnceAcrossRepeatedRequests() throws Exception {
    AtomicInteger begun = new AtomicInteger();
    CountDownLatch came = new CountDownLatch(1);
    Stagings.Staging slow =
        () -> {
          begun.incrementAndGet();
          came.await();
        };
    assertThat(stagings.await(BLOCK, slow, Duration.ZERO)).isFalse();
    assertThat(stagings.await(BLOCK, slow, Duration.ofMillis(1))).isFalse();
    assertThat(stagings.await(new Ulid(1, 2), () -> {}, PATIENCE)).isTrue();
    assertThat(begun.get()).isLessThan(2);
    came.countDown();
    assertThat(stagings.await(BLOCK, slow, PATIENCE)).isTrue();
  }

  @Test
  void aFailedFetchIsRetried() throws Exception {
    CountDownLatch asked = new CountDownLatch(1);
    Stagings.Staging broken =
        () -> {
          asked.await();
          throw new IOException("broken off");
        };
    assertThat(stagings.await(BLOCK, broken, Duration.ZERO)).isFalse();
    asked.countDown();
    assertThatThrownBy(() -> stagings.await(BLOCK, broken, PATIENCE)).hasMessage("broken off");
  }
}
