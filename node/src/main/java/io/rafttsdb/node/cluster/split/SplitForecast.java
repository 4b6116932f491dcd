package io.rafttsdb.node.cluster.split;

import static io.rafttsdb.node.admission.HeadGauge.HeadRoom.CLOSED_FRACTION;

import io.rafttsdb.node.admission.HeapPlan;
import io.rafttsdb.node.placement.Survey;
import io.rafttsdb.node.shard.NodeReport;
import io.rafttsdb.node.shard.ReplicaReport;
import io.rafttsdb.node.shard.ReplicaReport.Size;
import io.rafttsdb.node.shard.ScaleGoal;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.storage.api.LabelSpread;
import io.rafttsdb.storage.api.Refusal;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/**
 * What all splits of a scale-out do to one node, before any shard moves away.
 *
 * @param isUpgraded whether the node is known to run a release after 0.2
 * @param labelBytes what the indexes of labels will take beyond what counts towards the Head's
 *     limit
 * @param parentBytes of the largest Head that is held beside its children
 * @param roomBytes what the heap has for all Heads
 * @param diskBytes the free space that the splits need
 * @param diskBytesMax what they may take if there is room for snapshots to keep the old blocks
 */
record SplitForecast(
    String node,
    boolean isUpgraded,
    long headBytes,
    long headBytesAfter,
    long headLimitBytes,
    long labelBytes,
    long parentBytes,
    long roomBytes,
    long diskBytes,
    long diskBytesMax,
    long spareDiskBytes) {

  /** In release 0.2, a child has an empty slot of this size for each series of its siblings. */
  private static final long SIBLING_SLOT_BYTES = 16;

  /** The most that a new Raft log preallocates. */
  private static final long LOG_BYTES = 4 << 20;

  /** Indexes below this share of the Heads' room fit into the heap's margins. */
  private static final int LABELS_SHARE = 32;

  /** For each node that answered, by name. {@code upgraded} has names too. */
  static List<SplitForecast> of(ScaleGoal goal, Survey survey, Set<String> upgraded) {
    return survey.reports().values().stream()
        .map(report -> ofNode(report, goal, survey, upgraded))
        .sorted(Comparator.comparing(SplitForecast::node))
        .toList();
  }

  private static SplitForecast ofNode(
      NodeReport report, ScaleGoal goal, Survey survey, Set<String> upgraded) {
    String node = survey.nameOf(report.memberId());
    boolean isUpgraded = upgraded.contains(node);
    long headBytes = 0;
    long grownBytes = 0;
    long labelBytes = 0;
    long parentBytes = 0;
    long diskBytes = 0;
    long blockBytes = 0;
    // A parent that outlives its switch has no row, and does not count towards the limit either.
    for (ShardRow row : survey.table().rows()) {
      Size size = report.replica(row.shard()).map(ReplicaReport::size).orElse(Size.NONE);
      headBytes += size.headBytes();
      boolean splits = goal.splits(row) && row.wanted().contains(report.memberId());
      int children = splits ? goal.childrenOf(row) : 1;
      LabelSpread spread = size.series() == 0 ? LabelSpread.NONE : spreadOf(row, survey);
      labelBytes += spread.uncountedBytes(size.series(), children);
      if (splits) {
        parentBytes =
            Math.max(parentBytes, size.headBytes() + spread.uncountedBytes(size.series(), 1));
        grownBytes +=
            isUpgraded
                ? row.piece().split(children).getFirst().refIndexBytesMax(size.series())
                : (children - 1) * refsOf(row, size) * SIBLING_SLOT_BYTES;
        // A sum, since the next split does not wait for this one's blocks to be rewritten.
        diskBytes += SplitChecks.diskBytes(size) + children * LOG_BYTES;
        blockBytes += size.blockBytes();
      }
    }
    return new SplitForecast(
        node,
        isUpgraded,
        headBytes,
        headBytes + grownBytes,
        report.headLimitBytes(),
        labelBytes,
        parentBytes,
        2
            * (report.heapBytes() == 0
                ? report.headLimitBytes()
                : HeapPlan.headBytesMaxOf(report.heapBytes())),
        diskBytes,
        diskBytes + blockBytes,
        report.spareDiskBytes());
  }

  /** From any replica, since those of release 0.2 report none. */
  private static LabelSpread spreadOf(ShardRow row, Survey survey) {
    return survey
        .replicas(row.shard())
        .map(each -> each.size().labelSpread())
        .max(Comparator.comparingLong(LabelSpread::bytes))
        .orElse(LabelSpread.NONE);
  }

  /** The series of a shard that a split made lie among the refs of all pieces. */
  private static long refsOf(ShardRow row, Size size) {
    return size.series() * (row.forkHash().isEmpty() ? 1 : row.piece().count());
  }

  /** False for a Head that is closed already: a split is the first step of its relief. */
  boolean closesHead() {
    return partOf(headBytes) < CLOSED_FRACTION && partOf(headBytesAfter) >= CLOSED_FRACTION;
  }

  private double partOf(long bytes) {
    return (double) bytes / headLimitBytes;
  }

  private long peakBytes() {
    return parentBytes + headBytesAfter + labelBytes;
  }

  /** A full Head alone prevents no split. */
  boolean exhaustsHeap() {
    return parentBytes > 0 && labelBytes > roomBytes / LABELS_SHARE && peakBytes() > roomBytes;
  }

  Optional<Refusal> refusal() {
    if (exhaustsHeap()) {
      return Refusal.because(
          String.format(
              Locale.ROOT,
              "%s might run out of memory in the split: each new shard indexes its own label values,"
                  + " so the old and the new Heads would take about %d MiB, and its heap has room for %d."
                  + " %s a heap (-Xmx) of over %d MiB, or choose fewer shards."
                  + " To split anyway, add --force (force=true)",
              node,
              peakBytes() >> 20,
              roomBytes >> 20,
              isUpgraded
                  ? "Give it"
                  : "Release 0.2 does not report its heap, so upgrade it. Then give it",
              Math.ceilDiv(HeapPlan.heapBytesFor(peakBytes() / 2), 1 << 20)));
    }
    if (!closesHead()) {
      return Optional.empty();
    }
    return Refusal.because(
        String.format(
            Locale.ROOT,
            "the split would fill the Head of %s from %.1f%% to %.1f%% of its limit, and from"
                + " %.0f%% on new series are refused. %s, give it more heap (-Xmx) or a"
                + " storage.head-bytes-max above %d MiB, or choose fewer shards."
                + " To split anyway, add --force (force=true)",
            node,
            100 * partOf(headBytes),
            100 * partOf(headBytesAfter),
            100 * CLOSED_FRACTION,
            isUpgraded
                ? "Wait until its Head is cut"
                : "Upgrade it if it runs release 0.2, whose splits take more memory",
            Math.ceilDiv((long) (headBytesAfter / CLOSED_FRACTION), 1 << 20)));
  }

  ScaleOutPlan.OnNode report() {
    return new ScaleOutPlan.OnNode(
        node,
        headBytes,
        headBytesAfter,
        headLimitBytes,
        closesHead(),
        exhaustsHeap(),
        diskBytes,
        diskBytesMax,
        spareDiskBytes);
  }
}
