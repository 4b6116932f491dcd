package io.rafttsdb.cli.rules;

import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.format.SampleBlocks;
import io.rafttsdb.cli.rules.PastEvaluations.Slots;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.node.rules.file.Rule;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.rules.state.Recorded.Result;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Samples;
import java.io.IOException;
import java.net.http.HttpClient;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Collects what a rule would have recorded, stale markers included.
 *
 * @param laterSiblings the later rules of its group that may record the same series
 */
record RuleBackfill(
    ClusterOptions cluster,
    HttpClient client,
    RuleGroup group,
    Rule rule,
    List<Rule> laterSiblings,
    Slots slots,
    String tenantLabel) {

  /** Returns false if any evaluation failed. */
  boolean collect(SampleBlocks samples, Progress progress)
      throws IOException, InterruptedException {
    PastEvaluations own = evaluations(rule);
    List<PastEvaluations> siblings = laterSiblings.stream().map(this::evaluations).toList();
    Set<Labels> running = new LinkedHashSet<>();
    long failed = 0;
    // One more, for its stale markers alone: a backfill of the following time does not know these
    // series.
    long lastMs = Math.min(slots.newestMs(), slots.lastMs() + slots.intervalMs());
    for (long timeMs = slots.firstMs(); timeMs <= lastMs; timeMs += slots.intervalMs()) {
      progress.step("evaluating " + Instant.ofEpochMilli(timeMs));
      PastEvaluations.Evaluation now = own.at(timeMs);
      if (now.failure() == null) {
        running.removeIf(now.results()::containsKey);
        end(running, timeMs, siblings, samples);
        running = new LinkedHashSet<>(now.results().keySet());
        store(timeMs <= slots.lastMs() ? now.results() : Map.of(), timeMs, samples);
      } else if (timeMs <= slots.lastMs() && failed++ == 0) {
        progress.say(
            "the evaluation at " + Instant.ofEpochMilli(timeMs) + " failed: " + now.failure());
      }
    }
    if (failed > 0) {
      progress.say(Humanize.count(failed, "evaluation") + " failed, and recorded nothing");
    }
    return failed == 0;
  }

  /**
   * A series does not end if a later rule continues it. An earlier rule's samples are stored by
   * now, and win.
   */
  private static void end(
      Set<Labels> series, long timeMs, List<PastEvaluations> siblings, SampleBlocks samples)
      throws IOException, InterruptedException {
    for (PastEvaluations sibling : siblings) {
      if (!series.isEmpty()) {
        series.removeIf(sibling.at(timeMs).results()::containsKey);
      }
    }
    for (Labels ended : series) {
      samples.take(ended, timeMs, Samples.STALE);
    }
  }

  private static void store(Map<Labels, Result> results, long timeMs, SampleBlocks samples)
      throws IOException {
    for (Map.Entry<Labels, Result> each : results.entrySet()) {
      Result result = each.getValue();
      if (result.histogram() == null) {
        samples.take(each.getKey(), timeMs, result.bits());
      } else {
        samples.take(each.getKey(), timeMs, result.histogram());
      }
    }
  }

  private PastEvaluations evaluations(Rule of) {
    return new PastEvaluations(cluster, client, group, of, slots, tenantLabel);
  }
}
