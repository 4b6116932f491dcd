package io.rafttsdb.node.cluster.split;

import io.rafttsdb.node.text.JsonRecords;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What a scale-out will do, as docs/http-api.md describes it. Release 0.2.0 makes no forecasts. */
public record ScaleOutPlan(
    boolean inProgress,
    int nodes,
    Shape before,
    Shape after,
    List<OfSplit> splits,
    @Nullable List<OnNode> forecast,
    @Nullable OfRetention retention) {

  public record Shape(int shards, String replicas) {}

  public record OfSplit(int shard, int children, long series, long pauseSeconds, long diskBytes) {}

  public record OnNode(
      String node,
      long headBytes,
      long headBytesAfter,
      long headBytesMax,
      boolean closesHead,
      @JsonRecords.MayBeAbsent boolean exhaustsHeap,
      long diskBytes,
      long diskBytesMax,
      long spareDiskBytes) {}

  public record OfRetention(long blockBytes, long blockBytesAfter, String warning) {}
}
