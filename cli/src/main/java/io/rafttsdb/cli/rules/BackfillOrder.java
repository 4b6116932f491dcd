package io.rafttsdb.cli.rules;

import io.rafttsdb.node.rules.file.Rule;
import io.rafttsdb.node.rules.file.RuleGroup;
import java.util.ArrayList;
import java.util.List;

/**
 * The recording rules of a group that can be backfilled one after another, each over the whole
 * time.
 *
 * @param leftOut the rules that read their own results or a later rule's, and those that depend on
 *     such a rule. Live, they see the results of the evaluation before, as {@code x - x:previous}
 *     needs it, whereas a backfill would show them either none or those of the same evaluation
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
    List<Step> steps = new ArrayList<>();
    List<RuleSeries> leftOut = new ArrayList<>();
    for (int at = 0; at < rules.size(); at++) {
      RuleSeries own = rules.get(at);
      List<RuleSeries> later = rules.subList(at + 1, rules.size());
      // Of two rules that record one series, the earlier one's sample wins.
      if (own.mayRead(own)
          || later.stream().anyMatch(own::mayRead)
          || leftOut.stream().anyMatch(each -> own.mayRead(each) || own.mayShare(each))) {
        leftOut.add(own);
      } else {
        steps.add(
            new Step(
                own.rule(), later.stream().filter(own::mayShare).map(RuleSeries::rule).toList()));
      }
    }
    return new BackfillOrder(steps, leftOut.stream().map(RuleSeries::rule).toList());
  }
}
