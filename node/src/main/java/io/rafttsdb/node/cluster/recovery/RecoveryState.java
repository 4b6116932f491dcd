package io.rafttsdb.node.cluster.recovery;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The answer of {@link RecoverShardEndpoint}. Only a lost shard has the last two fields. */
public record RecoveryState(
    String state,
    String text,
    @JsonInclude(NON_NULL) @Nullable String from,
    @JsonInclude(NON_NULL) @Nullable List<Survivor> survivors) {

  public record Survivor(
      String node,
      @Nullable Long lastTerm,
      @Nullable Long lastIndex,
      long appliedIndex,
      long series,
      long missingBlocks) {}

  public RecoveryState {
    if (state.equals("lost") && (from == null || survivors == null)) {
      throw new IllegalArgumentException("expected the survivors of a lost shard");
    }
  }

  public boolean is(String name) {
    return state.equals(name);
  }
}
