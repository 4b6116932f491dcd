package io.rafttsdb.raft;

import static io.rafttsdb.raft.admission.EntryBudget.BURST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.command.LogCommand;
import io.rafttsdb.raft.ReplicaFailure.NotLeader;
import io.rafttsdb.raft.ReplicaFailure.Outcome;
import io.rafttsdb.raft.ReplicaFailure.Overloaded;
import io.rafttsdb.raft.ReplicaFailure.TooLarge;
import io.rafttsdb.raft.ReplicaFailure.Unavailable;
import io.rafttsdb.raft.WriteBatcher.RaftEntry;
import io.rafttsdb.raft.admission.Urgency;
import io.rafttsdb.raft.apply.CommandApplier.AppliedEntry;
import io.rafttsdb.storage.api.AppendResult;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.testing.Integration;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

@Integration
class WriteBatcherTest {
  private static final long BYTES_MAX = 64 << 20;

  /** Never over during a test. */
  private static final Duration GROUP_WAIT = Duration.ofHours(1);

  /** A log that answers when the test says so. */
  private static final class ScriptedLog implements WriteBatcher.Log {
    final List<RaftEntry> entries = new CopyOnWriteArrayList<>();
    final List<WriteBatcher.Answer> answers = new CopyOnWriteArrayList<>();

    @Override
    public void submit(RaftEntry entry, WriteBatcher.Answer answer) {
      answers.add(answer);
      entries.add(entry);
    }

    List<SampleBatch> batches(int entry) {
      return entries.get(entry).command() instanceof LogCommand.Append append
          ? append.batches()
          : List.of();
    }

    /** Answers each request of an entry with the ref of its first row as the count stored. */
    void apply(int entry) {
      List<AppendResult> results = new ArrayList<>();
      for (SampleBatch batch : batches(entry)) {
        results.add(new AppendResult.Applied((int) batch.ref(0), 0, 0, List.of()));
      }
      entries.get(entry).setApplied(AppliedEntry.of(results));
      answers.get(entry).accept(null);
    }
  }

  private final ScriptedLog log = new ScriptedLog();
  private final List<Throwable> deaths = new CopyOnWriteArrayList<>();
  private final WriteBatcher batcher =
      new WriteBatcher(
          "test", log, () -> BYTES_MAX, GROUP_WAIT::toNanos, (thread, error) -> deaths.add(error));

  @AfterEach
  void close() {
    batcher.close();
    assertThat(deaths).isEmpty();
  }

  private static SampleBatch batch(long ref, int samples) {
    SampleBatch.Builder batch = new SampleBatch.Builder().series(ref);
    for (int i = 0; i < samples; i++) {
      batch.sample(i, i);
    }
    return batch.build();
  }

  private CompletableFuture<AppendResult> append(long ref, int samples) {
    return batcher.append(
        batch(ref, samples), Urgency.AT_ONCE, System.nanoTime() + TestCluster.PATIENCE.toNanos());
  }

  private void awaitEntries(int count) {
    await().atMost(TestCluster.PATIENCE).until(() -> log.entries.size() >= count);
    assertThat(log.entries).hasSize(count);
  }

  @Test
  void requestsAreBatchedOnceTheInFlightLimitIsReached() throws Exception {
    batcher.start();
    List<CompletableFuture<AppendResult>> results = new ArrayList<>();
    for (int i = 1; i <= WriteBatcher.IMMEDIATE_MAX; i++) {
      results.add(append(i, 1));
      awaitEntries(i);
    }
    for (int i = 5; i <= 9; i++) {
      results.add(append(i, 1));
    }
    assertThat(log.entries).hasSize(WriteBatcher.IMMEDIATE_MAX);
    log.apply(0);
    awaitEntries(WriteBatcher.IMMEDIATE_MAX + 1);
    assertThat(log.batches(4))
        .extracting(batch -> batch.ref(0))
        .containsExactly(5L, 6L, 7L, 8L, 9L);
    for (int i = 1; i <= 4; i++) {
      log.apply(i);
    }
    for (int i = 0; i < results.size(); i++) {
      assertThat(results.get(i).get(10, TimeUnit.SECONDS))
          .isEqualTo(new AppendResult.Applied(i + 1, 0, 0, List.of()));
    }
    assertThat(batcher.waitingBytes()).isZero();
    assertThat(batcher.entries.sum()).isEqualTo(5);
    assertThat(batcher.requests.sum()).isEqualTo(9);
  }

  @Test
  void behindALargeEntryRequestsWaitUntilTheyAreAsManyOrItReturns() {
    for (int i = 1; i <= 6; i++) {
      var _ = append(i, 1);
    }
    batcher.start();
    awaitEntries(1);
    for (int i = 7; i <= 12; i++) {
      awaitEntries(1);
      var _ = append(i, 1);
    }
    awaitEntries(2);
    var _ = append(13, 1);
    log.apply(0);
    log.answers.get(1).accept(new NotLeader(null));

    awaitEntries(3);
    assertThat(log.batches(1)).hasSize(6);
    assertThat(log.batches(2)).hasSize(1);
  }

  /** Submits a crowd as entry 0 and applies it. */
  private void startWithACrowd() {
    for (int i = 0; i <= WriteBatcher.CROWD; i++) {
      var _ = append(1, 1);
    }
    batcher.start();
    awaitEntries(1);
    log.apply(0);
  }

  @Test
  void afterACrowdOnlyAnEmptyLogTakesASmallEntry() {
    startWithACrowd();
    var _ = append(2, 1);
    awaitEntries(2);
    for (int i = 0; i < WriteBatcher.IMMEDIATE_MAX; i++) {
      awaitEntries(2);
      var _ = append(3, 1);
    }
    awaitEntries(3);
    assertThat(log.batches(2)).hasSize(WriteBatcher.IMMEDIATE_MAX);

    var _ = append(4, 1);
    log.apply(2);
    awaitEntries(3);
    log.answers.get(1).accept(new NotLeader(null));
    awaitEntries(4);
    assertThat(log.batches(3)).hasSize(1);
  }

  @Test
  void aFewSendersAreNotDelayedOnceTheCrowdHasGone() {
    startWithACrowd();
    for (int entry = 1; entry < WriteBatcher.CROWDED_ENTRIES; entry++) {
      var _ = append(2, 1);
      awaitEntries(entry + 1);
      log.apply(entry);
    }
    for (int i = 1; i <= WriteBatcher.IMMEDIATE_MAX; i++) {
      var _ = append(3, 1);
      awaitEntries(WriteBatcher.CROWDED_ENTRIES + i);
    }
  }

  @Test
  void fullEntriesDoNotWaitOrExceedTheTargetSize() {
    for (int i = 1; i <= 40; i++) {
      var _ = append(i, 60_000); // 480 kB each: two fill an entry
    }
    batcher.start();
    awaitEntries(WriteBatcher.IN_FLIGHT_MAX);
    List<Long> order = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      int entry = i;
      await().atMost(TestCluster.PATIENCE).until(() -> log.entries.size() > entry);
      assertThat(log.entries.get(i).getContent().size()).isLessThan(WriteBatcher.ENTRY_BYTES + 16);
      log.batches(i).forEach(batch -> order.add(batch.ref(0)));
      log.apply(i);
    }
    assertThat(order).hasSize(40).isSorted().doesNotHaveDuplicates();
  }

  @Test
  void aLargeRequestIsSentAloneAndAnOversizedOneIsRejected() {
    var _ = append(1, 200_000);
    var _ = append(2, 1);
    CompletableFuture<AppendResult> tooLong = append(3, 600_000);
    batcher.start();
    awaitEntries(2);
    assertThat(log.batches(0)).hasSize(1);
    assertThat(log.entries.get(0).getContent().size()).isGreaterThan(WriteBatcher.ENTRY_BYTES);
    assertThatThrownBy(tooLong::join).hasCauseInstanceOf(TooLarge.class);
  }

  @Test
  void waitingBytesAreBounded() {
    batcher.start();
    int accepted = 0;
    CompletableFuture<AppendResult> last = append(1, 100_000);
    while (!last.isCompletedExceptionally()) {
      accepted++;
      last = append(1, 100_000);
    }
    assertThat(accepted).isEqualTo((int) (BYTES_MAX / 800_030));
    assertThatThrownBy(last::join).hasCauseInstanceOf(Overloaded.class);
  }

  @Test
  void anExpiredRequestIsNotAppended() {
    CompletableFuture<AppendResult> late =
        batcher.append(batch(1, 1), Urgency.AT_ONCE, System.nanoTime() - 1);
    var _ = append(2, 1);
    batcher.start();
    awaitEntries(1);
    assertThat(log.batches(0)).extracting(batch -> batch.ref(0)).containsExactly(2L);
    assertThatThrownBy(late::join)
        .cause()
        .isInstanceOfSatisfying(
            Unavailable.class,
            failure -> assertThat(failure.outcome()).isEqualTo(Outcome.NOT_STORED));
  }

  @Test
  void aFailedEntryFailsEachOfItsRequests() {
    CompletableFuture<AppendResult> first = append(1, 1);
    CompletableFuture<AppendResult> second = append(2, 1);
    batcher.start();
    awaitEntries(1);
    log.answers.get(0).accept(new NotLeader(null));
    assertThatThrownBy(first::join).hasCauseInstanceOf(NotLeader.class);
    assertThatThrownBy(second::join).hasCauseInstanceOf(NotLeader.class);
    assertThat(batcher.waitingBytes()).isZero();
  }

  @Test
  void anAnswerWithoutResultsIsNoAcknowledgement() {
    CompletableFuture<AppendResult> result = append(1, 1);
    batcher.start();
    awaitEntries(1);
    log.answers.get(0).accept(null);
    assertThatThrownBy(result::join)
        .cause()
        .isInstanceOfSatisfying(
            Unavailable.class, failure -> assertThat(failure.outcome()).isEqualTo(Outcome.UNKNOWN));
  }

  @Test
  void closingFailsQueuedAndLaterRequests() {
    CompletableFuture<AppendResult> queued = append(1, 1);
    batcher.close();
    assertThatThrownBy(queued::join).hasCauseInstanceOf(Unavailable.class);
    assertThatThrownBy(append(2, 1)::join).hasCauseInstanceOf(Unavailable.class);
  }

  private CompletableFuture<AppendResult> appendPatiently(long ref) {
    return batcher.append(
        batch(ref, 1), Urgency.MAY_WAIT, System.nanoTime() + 10 * GROUP_WAIT.toNanos());
  }

  /** One burst of requests goes at once, and the next request begins a wait. */
  private CompletableFuture<AppendResult> beginHolding() {
    batcher.start();
    for (int i = 0; i < BURST; i++) {
      var _ = appendPatiently(1);
      awaitEntries(i + 1);
      log.apply(i);
    }
    return appendPatiently(4);
  }

  @Test
  void anUrgentRequestTakesTheHeldOnesAlong() {
    var _ = beginHolding();
    var _ = appendPatiently(5);
    var _ = append(6, 1);
    awaitEntries(BURST + 1);
    assertThat(log.batches(BURST)).extracting(batch -> batch.ref(0)).containsExactly(4L, 5L, 6L);
    assertThat(batcher.heldNanos.sum()).isPositive();
  }

  @Test
  void aRequestIsNotHeldUntilItsDeadline() {
    var _ = beginHolding();
    var _ = batcher.append(batch(5, 1), Urgency.MAY_WAIT, System.nanoTime() + GROUP_WAIT.toNanos());
    awaitEntries(BURST + 1);
    assertThat(log.batches(BURST)).hasSize(2);
  }

  @Test
  void heldRequestsAreLimited() {
    var _ = beginHolding();
    for (int i = 0; i < WriteBatcher.HELD_REQUESTS_MAX; i++) {
      var _ = appendPatiently(5 + i);
    }
    awaitEntries(BURST + 1);
    assertThat(log.batches(BURST)).hasSize(WriteBatcher.HELD_REQUESTS_MAX + 1);
  }

  @Test
  void aHeldRequestGoesWhenTheBudgetAllowsIt() {
    try (WriteBatcher quick =
        new WriteBatcher(
            "quick",
            log,
            () -> BYTES_MAX,
            Duration.ofMillis(500)::toNanos,
            (_, e) -> deaths.add(e))) {
      quick.start();
      for (int i = 0; quick.heldNanos.sum() == 0; i++) {
        var _ =
            quick.append(batch(1, 1), Urgency.MAY_WAIT, System.nanoTime() + GROUP_WAIT.toNanos());
        awaitEntries(i + 1);
        log.apply(i);
      }
    }
  }

  @Test
  void closingFailsHeldRequests() {
    CompletableFuture<AppendResult> held = beginHolding();
    batcher.close();
    assertThatThrownBy(held::join).hasCauseInstanceOf(Unavailable.class);
  }
}
