package io.rafttsdb.cli.rules;

import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.Refused;
import io.rafttsdb.cli.format.SampleBlocks;
import io.rafttsdb.cli.rules.PastEvaluations.Slots;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.node.rules.file.Rule;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.rules.state.Recorded.Result;
import io.rafttsdb.promql.PromQl;
import io.rafttsdb.promql.QueryLimits;
import io.rafttsdb.promql.parse.ParseError;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.Samples;
import java.io.IOException;
import java.net.http.HttpClient;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Collects what the rule at a place in its group would have recorded, stale markers included. */
record RuleBackfill(
    ClusterOptions cluster,
    HttpClient client,
    RuleGroup group,
    int place,
    Slots slots,
    String tenantLabel) {

  /** Returns false if any evaluation failed. */
  boolean collect(SampleBlocks samples, Progress progress)
      throws IOException, InterruptedException {
    Rule rule = group.rules().get(place);
    PastEvaluations own = evaluations(rule);
    List<PastEvaluations> siblings =
        recording(place + 1, group.rules().size())
            .filter(later -> mayShareSeries(rule, later))
            .map(this::evaluations)
            .toList();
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

  private PastEvaluations evaluations(Rule rule) {
    return new PastEvaluations(cluster, client, group, rule, slots, tenantLabel);
  }

  private Stream<Rule> recording(int from, int to) {
    return group.rules().subList(from, to).stream().filter(rule -> !rule.isAlert());
  }

  private static boolean mayShareSeries(Rule one, Rule other) {
    return one.name().equals(other.name())
        && one.labels().entrySet().stream()
            .allMatch(label ->
                other
                    .labels()
                    .getOrDefault(label.getKey(), label.getValue())
                    .equals(label.getValue()));
  }

  /**
   * Refuses a group in which a rule reads its own results or those of a later rule. Live, it sees
   * those of the evaluation before, which a backfill has not stored yet.
   */
  static void check(RuleGroup group) throws Refused {
    List<Rule> rules = group.rules().stream().filter(rule -> !rule.isAlert()).toList();
    for (int reader = 0; reader < rules.size(); reader++) {
      List<List<Matcher>> selectors = selectors(rules.get(reader));
      for (int input = reader; input < rules.size(); input++) {
        Labels fixed = group.recorded(rules.get(input), Labels.EMPTY);
        if (selectors.stream().anyMatch(matchers -> mayMatch(matchers, fixed))) {
          throw new Refused(
              "has a group that a backfill would record wrongly, so nothing was stored: "
                  + rules.get(reader).name()
                  + (input == reader
                      ? " reads its own results. Exclude them with a matcher, or move it to another group and backfill the rest"
                      : " reads the later rule "
                          + rules.get(input).name()
                          + ". Put that rule first, or exclude its results with a matcher"));
        }
      }
    }
  }

  private static List<List<Matcher>> selectors(Rule rule) {
    try {
      return PromQl.selectors(new PromQl(QueryLimits.DEFAULT).parse(rule.expr()));
    } catch (ParseError e) {
      return List.of(); // its evaluations report that
    }
  }

  /** The other labels of a rule's results may have any value. */
  private static boolean mayMatch(List<Matcher> matchers, Labels fixed) {
    return matchers.stream()
        .allMatch(each -> !fixed.has(each.name()) || each.matches(fixed.get(each.name())));
  }
}
