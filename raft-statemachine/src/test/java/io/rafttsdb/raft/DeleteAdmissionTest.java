package io.rafttsdb.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.command.LogCommand;
import io.rafttsdb.command.LogCommand.CommandResult;
import io.rafttsdb.raft.admission.DeleteAdmission;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.HeadTombstones;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.compat.OldVersions;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Ulid;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class DeleteAdmissionTest {
  private static final long SMALL_HEAP = 16 * 1_000 * HeadTombstones.BYTES_EACH;

  @Test
  void deletesInFlightCountUntilTheyEnd() {
    Shard shard = new Shard();
    shard.importBlock(new Ulid(0, 1), 0, 1, new BlockFacts(new Digest(0, 0, 0, 0), 1, 1, 1, 1));
    shard.publish(1);
    DeleteAdmission deletes = new DeleteAdmission(shard, () -> 1 << 30);
    Matcher large = new Matcher(Matcher.Type.EQUAL, "a", "x".repeat(3 << 20));
    LogCommand.Delete delete = new LogCommand.Delete(List.of(large), 0, 1);
    CompletableFuture<CommandResult> answer = new CompletableFuture<>();
    for (int i = 0; i < 5; i++) {
      assertThat(deletes.propose(delete, _ -> answer)).isNotDone();
    }

    assertThat(deletes.propose(delete, _ -> answer))
        .isCompletedWithValueMatching(result -> result instanceof CommandResult.Refused);

    answer.completeExceptionally(new IllegalStateException("no longer the leader"));
    assertThat(deletes.propose(delete, _ -> new CompletableFuture<>())).isNotDone();
  }

  /** The heap allows for 1,000 extra tombstones, and a tenant for 100. */
  @Test
  void separateRangesInTheHeadAreLimitedInAllAndForATenant() {
    Shard shard = shardOfTenants();
    DeleteAdmission deletes = new DeleteAdmission(shard, () -> SMALL_HEAP);
    Predicate<LogCommand.Delete> isApplied =
        delete -> {
          CompletableFuture<CommandResult> answer = new CompletableFuture<>();
          if (deletes.propose(delete, _ -> answer).isDone()) {
            return false;
          }
          var _ = shard.delete(delete.matchers(), delete.minMs(), delete.maxMs());
          shard.publish(shard.publishedIndex() + 1);
          return answer.cancel(false);
        };

    assertThat(windows("tenant", "y").filter(isApplied)).hasSize(4);
    assertThat(windows("tenant", "x").limit(3).filter(isApplied)).hasSize(3);
    assertThat(
            IntStream.range(0, 50)
                .mapToObj(n -> windows("n", "" + n).toList().get(3))
                .map(each ->
                    new LogCommand.Delete(
                        List.of(
                            each.matchers().getFirst(),
                            new Matcher(Matcher.Type.EQUAL, "tenant", "x")),
                        each.minMs(),
                        each.maxMs())))
        .as("the selectors of one request")
        .allMatch(isApplied);
    assertThat(windows("__name__", "m").filter(isApplied)).hasSize(12);
    assertThat(shard.headTombstones().extra(-1)).isEqualTo(1_100);
    assertThat(isApplied)
        .accepts(
            new LogCommand.Delete(
                List.of(new Matcher(Matcher.Type.EQUAL, "__name__", "m")), 0, 1_000));
    assertThat(shard.headTombstones().count()).isEqualTo(100);
  }

  @Test
  void separateRangesInFlightCountToo() {
    DeleteAdmission deletes = new DeleteAdmission(shardOfTenants(), () -> SMALL_HEAP);
    assertThat(
            windows("tenant", "y")
                .filter(each -> !deletes.propose(each, _ -> new CompletableFuture<>()).isDone()))
        .hasSize(3);
  }

  private static Stream<LogCommand.Delete> windows(String label, String value) {
    return LongStream.range(0, 50)
        .mapToObj(i ->
            new LogCommand.Delete(
                List.of(new Matcher(Matcher.Type.EQUAL, label, value)), 10 * i, 10 * i + 1));
  }

  /** x and y have 50 series each. */
  private static Shard shardOfTenants() {
    Shard shard = new Shard();
    for (int version = 1; version <= OldVersions.TENANTS; version++) {
      var _ = shard.raiseClusterVersion(version);
    }
    var _ = shard.configure(TestCluster.SETTINGS.with(Settings.TENANT_LABEL, "tenant"));
    SampleBatch.Builder batch = new SampleBatch.Builder();
    for (int i = 0; i < 100; i++) {
      batch
          .series(Labels.of("__name__", "m", "n", "" + i, "tenant", i < 50 ? "x" : "y"))
          .sample(1_000, 1);
    }
    var _ = shard.append(batch.build());
    shard.publish(1);
    return shard;
  }
}
