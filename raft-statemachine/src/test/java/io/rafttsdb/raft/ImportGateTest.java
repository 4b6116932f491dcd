package io.rafttsdb.raft;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.raft.ImportGate.Pass;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ImportGateTest {

  private volatile long term = 1;
  private final ImportGate gate = new ImportGate(() -> null, () -> term);

  private CompletableFuture<String> write(CompletableFuture<String> entry) throws Exception {
    try (Pass pass = gate.enter(System.nanoTime())) {
      return pass.append(() -> entry);
    }
  }

  @Test
  void noWriteIsComparedUntilTheEntryOfAnImportHasEnded() throws Exception {
    CompletableFuture<String> imported = gate.alone(CompletableFuture::new);
    assertThatThrownBy(() -> gate.enter(System.nanoTime())).isInstanceOf(TimeoutException.class);

    imported.completeExceptionally(new ReplicaFailure.NotLeader(null));

    assertThat(write(completedFuture("written"))).isCompletedWithValue("written");
  }

  @Test
  void anImportWaitsForTheEntriesOfWritesButNotForAbandonedOnes() throws Exception {
    CompletableFuture<String> written = write(new CompletableFuture<>());
    gate.enter(System.nanoTime()).close();
    CompletableFuture<Boolean> wasAfter = new CompletableFuture<>();
    Runnable importing =
        () -> {
          var _ = gate.alone(() -> completedFuture(wasAfter.complete(written.isDone())));
        };
    Thread thread = Thread.ofPlatform().daemon().start(importing);
    await().until(() -> thread.getState() != Thread.State.RUNNABLE);

    written.complete("written");

    assertThat(wasAfter).succeedsWithin(Duration.ofMinutes(1)).isEqualTo(true);
  }

  @ParameterizedTest
  @CsvSource({"1, 3", "-1, 1", "-1, -1"})
  void aComparisonCountsOnlyInTheTermOfAReadyLeader(long compared, long appended) throws Exception {
    term = compared;
    try (Pass pass = gate.enter(System.nanoTime())) {
      term = appended;
      assertThat(pass.append(() -> completedFuture("written"))).isCompletedExceptionally();
    }
    term = 4;
    assertThat(gate.alone(() -> completedFuture("imported"))).isCompletedWithValue("imported");
  }
}
