package io.rafttsdb.jepsen.checker;

import io.rafttsdb.jepsen.checker.Checker.Findings;
import io.rafttsdb.jepsen.checker.Checker.Verdict;
import io.rafttsdb.jepsen.history.Action;
import io.rafttsdb.jepsen.history.Action.ReadTagged;
import io.rafttsdb.jepsen.history.Action.TaggedSample;
import io.rafttsdb.jepsen.history.Action.WriteBatch;
import io.rafttsdb.jepsen.history.Action.WriteTagged;
import io.rafttsdb.jepsen.history.History;
import io.rafttsdb.jepsen.history.History.Operation;
import io.rafttsdb.jepsen.history.TaggedSeries.Kind;
import io.rafttsdb.storage.api.BlockEncoding;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Counts how often a history shows each replicated feature at work. */
public final class FeatureUse {

  private static final String LIMIT_REFUSAL = "max_global_series_per_metric";

  /** A batch that is this much older than an earlier one is part of a backlog. */
  private static final long BACKLOG_MS = 30_000;

  private FeatureUse() {}

  /** By the feature's name, in a fixed order. */
  public static Map<String, Long> count(History history) {
    Map<String, Long> uses = new LinkedHashMap<>();
    uses.put("series limits", refusedByLimit(history));
    uses.put("HA pairs", acknowledged(history, Action.WriteHaSender.class));
    uses.put("relabeling", acknowledged(history, Kind.RELABELED));
    uses.put("small requests", acknowledged(history, Kind.SMALL));
    uses.put("churn", acknowledged(history, Kind.CHURNING));
    uses.put("backlog", backlog(history));
    uses.put("out-of-order window", acknowledged(history, Kind.OUT_OF_ORDER));
    uses.put("start times", acknowledged(history, Kind.STARTED));
    uses.put("histograms", acknowledged(history, Kind.HISTOGRAM));
    uses.put("exemplars", acknowledged(history, Kind.EXEMPLAR));
    uses.put("deletes", acknowledged(history, Action.Delete.class));
    uses.put("imports", acknowledged(history, Kind.IMPORTED));
    uses.put("rules", lastTimes(history, Kind.RECORDED).map(List::size).orElse(0).longValue());
    uses.put("retention", expired(history));
    uses.put("changes of settings", acknowledged(history, Action.ChangeSetting.class));
    return uses;
  }

  /** A run proves nothing about a feature that never took effect in it. */
  public static Verdict everyFeatureIsUsed(History history) {
    Findings findings = new Findings();
    count(history)
        .forEach((feature, uses) -> {
          findings.count(1);
          if (uses == 0) {
            findings.add(0, "never took effect: " + feature);
          }
        });
    return findings.verdict("every replicated feature took effect in the run");
  }

  /** The verdict's count is the number of seconds. */
  public static Verdict groupCommitIsUsed(double heldSeconds) {
    Findings findings = new Findings();
    findings.count((int) Math.ceil(heldSeconds));
    if (heldSeconds == 0) {
      findings.add(0, "never took effect: group commit");
    }
    return findings.verdict("leaders held entries back for group commits, in seconds");
  }

  /** The verdict's count is the number of blocks. */
  public static Verdict bothEncodingsAreUsed(List<BlockEncoding> blocks) {
    Findings findings = new Findings();
    findings.count(blocks.size());
    for (BlockEncoding encoding : BlockEncoding.values()) {
      if (!blocks.contains(encoding)) {
        findings.add(0, "no block had the encoding " + encoding);
      }
    }
    return findings.verdict("the run had blocks of both encodings");
  }

  private static long refusedByLimit(History history) {
    return history.operations().stream()
        .filter(each -> each.note().contains(LIMIT_REFUSAL))
        .count();
  }

  private static long acknowledged(History history, Class<? extends Action> type) {
    return history.operations().stream()
        .filter(each -> each.isOk() && type.isInstance(each.action()))
        .count();
  }

  private static long acknowledged(History history, Kind kind) {
    return acknowledgedWrites(history, kind).size();
  }

  private static List<WriteTagged> acknowledgedWrites(History history, Kind kind) {
    return history.operations().stream()
        .filter(Operation::isOk)
        .map(Operation::action)
        .filter(WriteTagged.class::isInstance)
        .map(WriteTagged.class::cast)
        .filter(write -> write.kind() == kind)
        .toList();
  }

  private static long backlog(History history) {
    long newestMs = 0;
    long late = 0;
    for (Operation operation : history.operations()) {
      if (operation.isOk() && operation.action() instanceof WriteBatch batch) {
        newestMs = Math.max(newestMs, batch.timeMs());
        late += batch.timeMs() < newestMs - BACKLOG_MS ? 1 : 0;
      }
    }
    return late;
  }

  /** The imports beyond the retention that are gone in the end. */
  private static long expired(History history) {
    return lastTimes(history, Kind.EXPIRED)
        .map(left ->
            acknowledgedWrites(history, Kind.EXPIRED).stream()
                .filter(write -> !left.contains(write.timeMs()))
                .count())
        .orElse(0L);
  }

  /** The timestamps in the first read of a kind after the load stopped. */
  private static Optional<List<Long>> lastTimes(History history, Kind kind) {
    for (Operation operation : history.operations()) {
      if (operation.action() instanceof ReadTagged read
          && read.kind() == kind
          && read.view().isSettled()) {
        return Optional.of(read.samples().stream().map(TaggedSample::timeMs).distinct().toList());
      }
    }
    return Optional.empty();
  }
}
