package io.rafttsdb.node.backup;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;
import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Ulid;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A block that no node is known to have.
 *
 * @param unanswered in a list, the nodes that may still have it
 * @param shards if the children of a split share it
 * @param dropped in the answer to a drop
 */
@JsonInclude(NON_NULL)
public record LostBlock(
    Ulid ulid,
    int shard,
    long minTimeMs,
    long maxTimeMs,
    long series,
    long samples,
    @Nullable List<String> unanswered,
    @Nullable List<Integer> shards,
    @Nullable Boolean dropped) {

  public record Listed(List<LostBlock> blocks) {}

  static LostBlock of(int shard, ManifestPart part, @Nullable List<String> unanswered) {
    BlockFacts facts = requireNonNull(part.facts());
    return new LostBlock(
        part.ulid(),
        shard,
        part.minMs(),
        part.endMs(),
        facts.series(),
        facts.samples(),
        unanswered,
        null,
        null);
  }

  public List<Integer> allShards() {
    return shards == null ? List.of(shard) : shards;
  }

  LostBlock alsoIn(LostBlock other) {
    List<Integer> both =
        Stream.concat(allShards().stream(), Stream.of(other.shard)).distinct().sorted().toList();
    return new LostBlock(
        ulid, shard, minTimeMs, maxTimeMs, series, samples, unanswered, both, dropped);
  }

  LostBlock afterDrop(boolean isDropped) {
    return new LostBlock(
        ulid, shard, minTimeMs, maxTimeMs, series, samples, unanswered, shards, isDropped);
  }
}
