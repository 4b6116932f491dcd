package io.rafttsdb.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.testing.Slow;
import java.time.Duration;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Senders of several kinds, in simulated time. */
@Slow
class GroupCommitTest {

  private static final long MS = 1_000_000;
  private static final long COMMIT = 3 * MS;
  private static final long RUN = Duration.ofMinutes(5).toNanos();
  private static final Duration WAIT = Duration.ofMillis(50);

  private final Random random = new Random(1);

  private record Counts(int requests, int entries) {}

  private static final class Leader {
    private final GroupCommit policy;
    private final PriorityQueue<Long> arrivals = new PriorityQueue<>();
    private long start = -RUN / 2; // System.nanoTime may be negative

    Leader(Duration waitMax) {
      policy = new GroupCommit(waitMax, start);
    }

    Counts independent(LongSupplier gap) {
      for (long at = start; at < start + RUN; at += gap.getAsLong()) {
        arrivals.add(at);
      }
      return run(() -> RUN);
    }

    Counts waiting(int senders, LongSupplier pause) {
      LongStream.range(0, senders).forEach(sender -> arrivals.add(start + sender * MS));
      return run(pause);
    }

    private Counts run(LongSupplier pauseAfterAnswer) {
      int requests = 0;
      int entries = 0;
      for (; arrivals.element() < start + RUN; entries++) {
        long first = arrivals.remove();
        long end = first + policy.arrived(first);
        LongStream.Builder joined = LongStream.builder().add(first);
        while (!arrivals.isEmpty() && arrivals.element() < end) {
          long _ = policy.arrived(arrivals.element());
          joined.add(arrivals.remove());
        }
        long[] entry = joined.build().toArray();
        if (end > first) {
          policy.waited(entry, end);
        }
        requests += entry.length;
        for (long _ : entry) {
          arrivals.add(end + COMMIT + pauseAfterAnswer.getAsLong());
        }
      }
      arrivals.clear();
      start += RUN + WAIT.toNanos();
      return new Counts(requests, entries);
    }
  }

  private LongSupplier around(double meanMs) {
    return () -> (long) (random.nextExponential() * meanMs * MS);
  }

  @ParameterizedTest
  @ValueSource(ints = {28, 40, 56, 100, 300, 1000})
  void independentSendersGetAboutOneEntryPerWait(int rate) {
    int waits = (int) (RUN / WAIT.toNanos());
    assertThat(new Leader(WAIT).independent(around(1e3 / rate)).entries()).isLessThan(waits + 100);
    assertThat(new Leader(WAIT).independent(() -> 1000 * MS / rate).entries())
        .isLessThan(waits + 100);
  }

  @ParameterizedTest
  @CsvSource({"1,0", "1,10", "1,100", "2,0", "2,10", "2,30", "4,1", "4,10", "4,30", "8,10", "24,5"})
  void sendersThatWaitForTheirAnswersKeepTheirRate(int senders, int pauseMs) {
    for (LongSupplier pause : new LongSupplier[] {() -> pauseMs * MS, around(pauseMs)}) {
      int unhindered = new Leader(Duration.ZERO).waiting(senders, pause).requests();
      Leader leader = new Leader(WAIT);
      Counts _ = leader.independent(around(10));
      assertThat(leader.waiting(senders, pause).requests()).isGreaterThan(unhindered * 95 / 100);
    }
  }

  @Test
  void waitingResumesWhenIndependentSendersReturn() {
    Leader leader = new Leader(WAIT);
    Counts _ = leader.waiting(1, () -> 0);
    Counts counts = leader.independent(around(10));
    assertThat(counts.entries()).isLessThan(counts.requests() / 3);
  }

  @Test
  void nothingWaitsIfRequestsAreRareOrTheWaitIsZero() {
    Counts rare = new Leader(WAIT).independent(() -> 60 * MS);
    assertThat(rare.entries()).isEqualTo(rare.requests());
    Counts off = new Leader(Duration.ZERO).independent(around(1));
    assertThat(off.entries()).isEqualTo(off.requests());
  }

  @Test
  void waitingResumesStraightAfterAnOverload() {
    GroupCommit policy = new GroupCommit(WAIT, 0);
    for (int i = 0; i < 5; i++) {
      policy.waited(new long[] {0}, WAIT.toNanos());
    }
    assertThat(LongStream.range(1000, 1010).map(ms -> policy.arrived(ms * MS))).containsOnly(0L);
    policy.crowded(1000 * MS, 1010 * MS);
    assertThat(LongStream.range(2000, 2010).map(ms -> policy.arrived(ms * MS)))
        .endsWith(WAIT.toNanos());
  }

  @Test
  void oneBurstDoesNotEndTheWaiting() {
    GroupCommit commit = new GroupCommit(Duration.ofNanos(60), 0);
    for (int wait = 0; wait < 3; wait++) {
      commit.waited(LongStream.range(0, 60).toArray(), 60);
    }

    commit.waited(new long[60], 60);
    assertThat(commit.arrived(61)).isPositive();

    for (int wait = 0; wait < 3; wait++) {
      commit.waited(new long[60], 60);
    }
    assertThat(commit.arrived(61)).isZero();
  }
}
