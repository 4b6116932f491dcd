package io.rafttsdb.node.admission;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.admission.MemoryRefused.Kind;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class MemoryPoolTest {

  private static final long MIB = 1 << 20;
  private static final Duration LONG = Duration.ofMinutes(1);

  private final AtomicLong max = new AtomicLong(100 * MIB);
  private final MemoryPool pool = new MemoryPool(max::get);

  private static MemoryRefused refusalOf(Runnable action) {
    return catchThrowableOfType(MemoryRefused.class, action::run);
  }

  @Test
  void chargedMemoryIsHeldUntilReleased() throws Exception {
    try (MemoryPool.Share share = pool.take(MIB, LONG)) {
      share.add(10 * MIB + 1);
      assertThat(pool.numbers().takenBytes()).isEqualTo(11 * MIB);
      share.remove(9 * MIB);
      share.keepUsed();
      assertThat(pool.numbers().takenBytes()).isEqualTo(MIB + 1);
    }
    assertThat(pool.numbers()).isEqualTo(new MemoryPool.Numbers(0, 11 * MIB, 100 * MIB, 0, 0));
  }

  @Test
  void anUrgentShareMayUseMostOfWhatLargeOnesLeave() throws Exception {
    try (MemoryPool.Share _ = pool.take(Long.MAX_VALUE, LONG)) {
      try (MemoryPool.Share ordinary = pool.take(MIB, Duration.ZERO)) {
        assertThat(refusalOf(() -> ordinary.add(6 * MIB)).kind()).isEqualTo(Kind.TAKEN);
      }
      try (MemoryPool.Share urgent = pool.takeUrgent(6 * MIB, Duration.ZERO)) {
        urgent.add(10 * MIB);
        assertThat(refusalOf(() -> urgent.add(MIB)).kind()).isEqualTo(Kind.TAKEN);
      }
    }
    try (MemoryPool.Share again = pool.take(Long.MAX_VALUE, Duration.ZERO)) {
      assertThat(pool.numbers().takenBytes()).isEqualTo(again.bytes());
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {16 * MIB, 88 * MIB, 4096 * MIB})
  void rulesAndLargeSharesTogetherLeaveRoomForASmallQuery(long poolBytes) throws Exception {
    max.set(poolBytes);
    for (boolean rulesFirst : new boolean[] {true, false}) {
      try (MemoryPool.Share large = pool.take(0, LONG);
          MemoryPool.Share rule = pool.takeUrgent(0, LONG);
          MemoryPool.Share otherRule = pool.takeUrgent(0, LONG)) {
        if (rulesFirst) {
          rule.add(poolBytes / 8);
        }
        Stream.of(large, rule, otherRule).forEach(MemoryPoolTest::fill);

        pool.take(MIB, Duration.ZERO).close();
      }
    }
  }

  @Test
  void smallQueriesInTheReserveDoNotKeepARuleOut() throws Exception {
    try (MemoryPool.Share _ = pool.take(Long.MAX_VALUE, LONG);
        MemoryPool.Share _ = pool.take(4 * MIB, LONG);
        MemoryPool.Share _ = pool.take(4 * MIB, LONG);
        MemoryPool.Share _ = pool.take(3 * MIB, LONG)) {
      pool.takeUrgent(MIB, Duration.ZERO).close();
    }
  }

  private static void fill(MemoryPool.Share share) {
    assertThatThrownBy(() -> LongStream.generate(() -> MIB / 4).forEach(share::add))
        .isInstanceOf(MemoryRefused.class);
  }

  @Test
  void awaitedMemoryStaysReserved() throws Exception {
    try (MemoryPool.Share share = pool.take(60 * MIB, LONG);
        MemoryPool.Share other = pool.take(MIB, LONG)) {
      share.add(30 * MIB);
      share.remove(30 * MIB);
      assertThat(refusalOf(() -> other.add(30 * MIB)).kind()).isEqualTo(Kind.TAKEN);
      share.add(60 * MIB);
    }
  }

  @Test
  void aRequestLargerThanThePoolIsRejected() throws Exception {
    try (MemoryPool.Share share = pool.take(MIB, LONG);
        MemoryPool.Share _ = pool.take(MIB, LONG)) {
      MemoryRefused refused = refusalOf(() -> share.add(101 * MIB));
      assertThat(refused.kind()).isEqualTo(Kind.TOO_LARGE);
      assertThat(refused).hasMessageContainingAll("101 MiB", "88 MiB", "-Xmx");
      share.add(MIB); // what was refused was not counted
    }
    assertThat(pool.numbers().refusedTooLarge()).isEqualTo(1);
    assertThat(pool.numbers().takenBytes()).isZero();
  }

  @Test
  void aShareCannotGrowIntoTheRoomForSmallOnes() throws Exception {
    try (MemoryPool.Share share = pool.take(Long.MAX_VALUE, LONG)) {
      assertThat(share.bytes()).isEqualTo(max.get() / 8 * 7);
      share.add(share.bytes());
      assertThat(refusalOf(() -> share.add(1)).kind()).isEqualTo(Kind.TOO_LARGE);
    }
  }

  @Test
  void largeSharesTogetherLeaveRoomForSmallOnes() throws Exception {
    try (MemoryPool.Share one = pool.take(50 * MIB, LONG);
        MemoryPool.Share other = pool.take(MIB, LONG)) {
      other.add(37 * MIB);
      assertThat(refusalOf(() -> other.add(MIB)).kind()).isEqualTo(Kind.TAKEN);
      assertThat(refusalOf(() -> take(5 * MIB, Duration.ZERO)).kind()).isEqualTo(Kind.TAKEN);
      try (MemoryPool.Share small = pool.take(MIB, Duration.ZERO)) {
        small.add(4 * MIB);
        assertThat(refusalOf(() -> small.add(MIB)).kind()).isEqualTo(Kind.TAKEN);
        one.keepUsed();
        small.add(MIB);
      }
    }
    pool.take(Long.MAX_VALUE, Duration.ZERO).close(); // nothing still counts as large
  }

  @Test
  void inASmallPoolAFewSharesOfSomeMebibytesLeaveRoomToo() throws Exception {
    max.set(16 * MIB);
    try (MemoryPool.Share _ = pool.take(4 * MIB, LONG);
        MemoryPool.Share _ = pool.take(4 * MIB, LONG);
        MemoryPool.Share _ = pool.take(4 * MIB, LONG)) {
      assertThatThrownBy(() -> pool.take(4 * MIB, Duration.ZERO)).isInstanceOf(MemoryRefused.class);
      pool.take(MIB, Duration.ZERO).close();
    }
  }

  @Test
  void aWaitingMaximumShareIsNotRejectedWhenTheHeadGrows() throws Exception {
    MemoryPool.Share first = pool.take(60 * MIB, LONG);
    CompletableFuture<Void> large =
        CompletableFuture.runAsync(() -> takeAndClose(87 * MIB), Thread::startVirtualThread);
    await().until(() -> pool.waiting() == 1);
    max.set(80 * MIB);
    first.close();
    assertThat(large).succeedsWithin(LONG);
    assertThat(pool.numbers().refusedTooLarge()).isZero();
  }

  @Test
  void aRequestThatHoldsMemoryNeverWaitsForMore() throws Exception {
    try (MemoryPool.Share one = pool.take(60 * MIB, LONG);
        MemoryPool.Share other = pool.take(max.get() / 8 * 7 - 60 * MIB, LONG)) {
      one.add(60 * MIB);
      other.add(other.bytes());
      assertThat(refusalOf(() -> one.add(1)).kind()).isEqualTo(Kind.TAKEN);
      assertThat(refusalOf(() -> other.add(1)).neededBytes()).isEqualTo(other.bytes() + 1);
    }
    assertThat(pool.numbers().refusedTaken()).isEqualTo(2);
  }

  @Test
  void newRequestsQueueAndSmallOnesSkipTheQueue() throws Exception {
    MemoryPool.Share first = pool.take(60 * MIB, LONG);
    CompletableFuture<Void> large =
        CompletableFuture.runAsync(() -> takeAndClose(80 * MIB), Thread::startVirtualThread);
    await().until(() -> pool.waiting() == 1);
    CompletableFuture<Void> next =
        CompletableFuture.runAsync(() -> takeAndClose(30 * MIB), Thread::startVirtualThread);
    await().until(() -> pool.waiting() == 2);
    pool.take(MIB, Duration.ZERO).close();
    assertThat(large).isNotDone();
    assertThat(next).isNotDone();
    first.close();
    assertThat(CompletableFuture.allOf(large, next)).succeedsWithin(LONG);
    assertThat(pool.numbers().takenBytes()).isZero();
  }

  @Test
  void anUrgentShareOfAnySizeSkipsTheQueue() throws Exception {
    MemoryPool.Share first = pool.take(30 * MIB, LONG);
    CompletableFuture<Void> large =
        CompletableFuture.runAsync(() -> takeAndClose(80 * MIB), Thread::startVirtualThread);
    await().until(() -> pool.waiting() == 1);

    pool.takeUrgent(20 * MIB, Duration.ZERO).close();

    first.close();
    assertThat(large).succeedsWithin(LONG);
  }

  private void takeAndClose(long bytes) {
    try {
      pool.take(bytes, LONG).close();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  @Test
  void waitingTimesOut() throws Exception {
    try (MemoryPool.Share _ = pool.take(60 * MIB, LONG)) {
      assertThat(refusalOf(() -> take(50 * MIB, Duration.ofMillis(1))).kind())
          .isEqualTo(Kind.TAKEN);
    }
  }

  private void take(long bytes, Duration wait) {
    try {
      pool.take(bytes, wait).close();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  @Test
  void aTenantGetsHalfHoweverItsSharesBegin() throws Exception {
    try (MemoryPool.Share ofY = pool.takeFor("y", Long.MAX_VALUE, LONG);
        MemoryPool.Share served = pool.take(MIB, LONG)) {
      served.assignTo("y");
      assertThatThrownBy(() -> served.add(10 * MIB)).hasMessageContaining("reads of one tenant");
      assertThatThrownBy(() -> ofY.add(max.get() / 2))
          .hasMessageContaining("one request of a tenant");
      assertThatThrownBy(() -> pool.takeFor("y", 10 * MIB, Duration.ZERO))
          .isInstanceOf(MemoryRefused.class);
      pool.takeFor("x", Long.MAX_VALUE, Duration.ZERO).close();

      ofY.keepUsed();
      served.add(10 * MIB);
    }
    assertThat(pool.numbers().takenBytes()).isZero();
    assertThat(pool.numbers().refusedTaken()).isEqualTo(2);
  }
}
