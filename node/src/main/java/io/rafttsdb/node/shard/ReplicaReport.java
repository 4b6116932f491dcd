package io.rafttsdb.node.shard;

import io.rafttsdb.node.text.JsonObject;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * One replica in a {@link NodeReport}.
 *
 * @param forkHash of the replica's first state if this node forked it, else empty
 * @param problem why the replica does not get to its next state, or empty
 * @param group {@link Group#NONE} unless the replica runs
 * @param size while the replica is being copied, {@code blockBytes} is what has arrived
 * @param log null unless the replica runs or is held for a recovery, and from release 0.2.0
 */
public record ReplicaReport(
    int shard,
    State state,
    String forkHash,
    String problem,
    Group group,
    Size size,
    ReplicaCondition condition,
    @Nullable Log log) {

  /** As release 0.2.0 reports it. */
  public ReplicaReport(
      int shard, State state, String forkHash, String problem, Group group, Size size) {
    this(
        shard,
        state,
        forkHash,
        problem,
        group,
        size,
        new ReplicaCondition(-1, 0, size.missingBlocks, List.of(), -1, false),
        null);
  }

  public ReplicaReport withLog(@Nullable Log known) {
    return new ReplicaReport(shard, state, forkHash, problem, group, size, condition, known);
  }

  public ReplicaReport with(ReplicaCondition changed) {
    return new ReplicaReport(shard, state, forkHash, problem, group, size, changed, log);
  }

  /** The log's last entry, and for how long a running replica has heard from no leader. */
  public record Log(long term, long index, long leaderSilenceMs) {

    private JsonObject toJson() {
      return new JsonObject()
          .with("term", term)
          .with("index", index)
          .with("leaderSilenceMs", leaderSilenceMs);
    }

    private static Log of(JsonObject json) throws IOException {
      return new Log(json.number("term"), json.number("index"), json.number("leaderSilenceMs"));
    }
  }

  public enum State {
    /** A child of the split in progress that this node has yet to make. */
    FORKING,
    /** A child that is on disk, and waits for the switch. */
    FORKED,
    /** Being copied from the other replicas. */
    COPYING,
    /** On disk, and about to run. */
    STARTING,
    RUNNING,
    /** The group counts on this node, which has no usable files. It must leave the group first. */
    LOST
  }

  /**
   * The replica's view of its Raft group.
   *
   * @param voters member ids, sorted
   * @param isSettled whether there is no listener, and no change of members in progress
   */
  public record Group(
      boolean isLeader,
      boolean isReady,
      boolean isSealed,
      long appliedIndex,
      List<String> voters,
      boolean isSettled) {

    public static final Group NONE = new Group(false, false, false, -1, List.of(), false);

    public Group {
      voters = voters.stream().sorted().toList();
    }
  }

  /**
   * How much the replica holds.
   *
   * @param inheritedBlocks blocks that still have series of other shards
   * @param missingBlocks blocks of the manifest that are not on this node's disk
   * @param ownBlockBytes like {@code blockBytes}, with only this shard's share of inherited blocks
   * @param repeatedBytes the part of the blocks that each child of a split may store again; 0 from
   *     release 0.2.0
   */
  public record Size(
      long series,
      long headBytes,
      long blockBytes,
      long largestBlockBytes,
      long inheritedBlocks,
      long missingBlocks,
      long ownBlockBytes,
      long repeatedBytes) {

    public static final Size NONE = new Size(0, 0, 0, 0, 0, 0);

    /** Of a replica that shares no block. */
    public Size(
        long series,
        long headBytes,
        long blockBytes,
        long largestBlockBytes,
        long inheritedBlocks,
        long missingBlocks) {
      this(
          series,
          headBytes,
          blockBytes,
          largestBlockBytes,
          inheritedBlocks,
          missingBlocks,
          blockBytes,
          0);
    }
  }

  public JsonObject toJson() {
    return new JsonObject()
        .with("shard", shard)
        .with("state", state.name().toLowerCase(Locale.ROOT))
        .with("forkHash", forkHash)
        .with("problem", problem)
        .with("log", log == null ? null : log.toJson())
        .with("leader", group.isLeader)
        .with("ready", group.isReady)
        .with("sealed", group.isSealed)
        .with("appliedIndex", group.appliedIndex)
        .with("voters", group.voters)
        .with("settled", group.isSettled)
        .with("series", size.series)
        .with("headBytes", size.headBytes)
        .with("blockBytes", size.blockBytes)
        .with("largestBlockBytes", size.largestBlockBytes)
        .with("inheritedBlocks", size.inheritedBlocks)
        .with("missingBlocks", size.missingBlocks)
        .with("ownBlockBytes", size.ownBlockBytes)
        .with("repeatedBytes", size.repeatedBytes)
        .with("condition", condition.toJson());
  }

  public static ReplicaReport of(JsonObject json) throws IOException {
    ReplicaReport report =
        new ReplicaReport(
                (int) json.number("shard"),
                State.valueOf(json.text("state").toUpperCase(Locale.ROOT)),
                json.text("forkHash"),
                json.text("problem"),
                new Group(
                    json.bool("leader"),
                    json.bool("ready"),
                    json.bool("sealed"),
                    json.number("appliedIndex"),
                    json.texts("voters"),
                    json.bool("settled")),
                new Size(
                    json.number("series"),
                    json.number("headBytes"),
                    json.number("blockBytes"),
                    json.number("largestBlockBytes"),
                    json.number("inheritedBlocks"),
                    json.number("missingBlocks"),
                    json.number("ownBlockBytes"),
                    json.has("repeatedBytes") ? json.number("repeatedBytes") : 0))
            .withLog(json.has("log") ? Log.of(json.object("log")) : null);
    return json.has("condition")
        ? report.with(ReplicaCondition.of(json.object("condition")))
        : report;
  }
}
