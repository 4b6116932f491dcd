package io.rafttsdb.cli.rules;

import io.rafttsdb.node.rules.file.Rule;
import io.rafttsdb.node.rules.file.RuleGroup;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The order in which a group's recording rules are backfilled, each over the whole time. A rule
 * comes after those that it reads, and after the earlier ones that may record the same series,
 * since the first sample for a time wins.
 *
 * @param leftOut the rules that would have to come after themselves, or after such a rule
 */
record BackfillOrder(List<Step> steps, List<Rule> leftOut) {

  /** A rule, and the later ones of its group that may record the same series. */
  record Step(Rule rule, List<Rule> laterSiblings) {}

  static BackfillOrder of(RuleGroup group, String tenantLabel) {
    List<RuleSeries> rules =
        group.rules().stream()
            .filter(rule -> !rule.isAlert())
            .map(rule -> new RuleSeries(group, rule, tenantLabel))
            .toList();
    List<BitSet> needs = IntStream.range(0, rules.size()).mapToObj(at -> needs(rules, at)).toList();
    BitSet open = new BitSet();
    open.set(0, rules.size());
    List<Step> steps = new ArrayList<>();
    while (true) {
      int next = open.stream().filter(at -> !needs.get(at).intersects(open)).findFirst().orElse(-1);
      if (next < 0) {
        return new BackfillOrder(
            steps, open.stream().mapToObj(at -> rules.get(at).rule()).toList());
      }
      open.clear(next);
      RuleSeries own = rules.get(next);
      List<RuleSeries> later = rules.subList(next + 1, rules.size());
      steps.add(
          new Step(
              own.rule(), later.stream().filter(own::mayShare).map(RuleSeries::rule).toList()));
    }
  }

  private static BitSet needs(List<RuleSeries> rules, int place) {
    RuleSeries own = rules.get(place);
    BitSet needs = new BitSet();
    for (int at = 0; at < rules.size(); at++) {
      needs.set(at, own.mayRead(rules.get(at)) || (at < place && own.mayShare(rules.get(at))));
    }
    return needs;
  }
}
