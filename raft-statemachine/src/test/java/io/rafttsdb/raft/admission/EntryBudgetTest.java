package io.rafttsdb.raft.admission;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EntryBudgetTest {
  private static final long SECOND = Duration.ofSeconds(1).toNanos();

  /** System.nanoTime may overflow, and does so during these tests. */
  private static final long START = Long.MAX_VALUE - SECOND;

  private static final int SECONDS = 100;

  private record Outcome(double entriesPerSecond, double heldShare, long longestWaitNanos) {}

  private static EntryBudget budget(int replicas) {
    return new EntryBudget(() -> GroupCommit.DEFAULT.intervalNanos(replicas), START);
  }

  /** Requests arrive at random. One that finds an entry waiting joins it. */
  private static Outcome underLoad(EntryBudget budget, int requestsPerSecond) {
    SplittableRandom random = new SplittableRandom(1);
    int requests = requestsPerSecond * SECONDS;
    int entries = 0;
    int held = 0;
    long longest = 0;
    long now = START;
    long entryNanos = START;
    for (int i = 0; i < requests; i++) {
      now += 1 + (long) (random.nextExponential() * SECOND / requestsPerSecond);
      if (now - entryNanos > 0) {
        entryNanos = now + budget.waitNanos(now);
        budget.spend(entryNanos);
        entries++;
      }
      held += entryNanos == now ? 0 : 1;
      longest = Math.max(longest, entryNanos - now);
    }
    return new Outcome((double) entries / SECONDS, (double) held / requests, longest);
  }

  @Test
  void withinTheBudgetHardlyAnyRequestWaits() {
    assertThat(underLoad(budget(1), 100).heldShare()).isLessThan(0.01);
  }

  @ParameterizedTest
  @CsvSource({"1, 400", "1, 5000", "6, 100", "6, 2000"})
  void beyondItRequestsShareEntries(int replicas, int requestsPerSecond) {
    Outcome outcome = underLoad(budget(replicas), requestsPerSecond);

    assertThat(outcome.entriesPerSecond() * replicas).isBetween(145.0, 152.0);
    assertThat(outcome.longestWaitNanos()).isLessThanOrEqualTo(replicas * SECOND / 150);
  }

  @Test
  void theLongestWaitGoesBeforeTheBudget() {
    assertThat(underLoad(budget(48), 1000).longestWaitNanos())
        .isPositive()
        .isLessThanOrEqualTo(GroupCommit.DEFAULT.waitMax().toNanos());
  }

  @Test
  void aLongestWaitOfZeroTurnsItOff() {
    GroupCommit off = new GroupCommit(1, Duration.ZERO);

    assertThat(underLoad(new EntryBudget(() -> off.intervalNanos(6), START), 1000).heldShare())
        .isZero();
  }

  @Test
  void aLongRestSavesOneBurstAndUrgentEntriesLeaveNoDebt() {
    EntryBudget budget = new EntryBudget(() -> 10, START);
    long now = START + 1000 * SECOND;
    for (int i = 0; i < EntryBudget.BURST; i++) {
      assertThat(budget.waitNanos(now)).isZero();
      budget.spend(now);
    }
    for (int i = 0; i < 1000; i++) {
      assertThat(budget.waitNanos(now)).isEqualTo(10);
      budget.spend(now);
    }
  }
}
