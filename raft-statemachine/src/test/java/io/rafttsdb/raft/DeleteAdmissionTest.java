package io.rafttsdb.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.command.LogCommand;
import io.rafttsdb.command.LogCommand.CommandResult;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.Ulid;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class DeleteAdmissionTest {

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
}
