package io.rafttsdb.node.read;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.model.RequestBudget;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class ShardSetTest {
  @Test
  void aShardThatCannotBeReadFailsTheRead() {
    ShardSet shards = new ShardSet(new Unreachable(0), List.of(new Unreachable(1)));
    assertThatThrownBy(
            () -> shards.ask(new Probe(), null, RequestBudget.UNLIMITED, ShardAnswer::close))
        .isInstanceOf(ApiError.Unchecked.class)
        .hasStackTraceContaining("shard 1 is down");
  }

  private record Unreachable(int shard) implements ShardSource, ShardSet.Home {
    @Override
    public @Nullable ShardReader local() {
      return null;
    }

    @Override
    public boolean isExpectedHere() {
      return false;
    }

    @Override
    public <T> ShardAnswer<T> ask(Question<T> question) throws ApiError {
      return question.answerFrom(await());
    }

    @Override
    public @Nullable Settings settings() {
      return null;
    }

    @Override
    public Optional<Placement> placement() {
      return Optional.empty();
    }

    @Override
    public ShardReader await() throws ApiError {
      throw ApiError.unavailable("shard " + shard + " is down");
    }
  }
}
