package io.rafttsdb.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.relabel.RelabelRules;
import io.rafttsdb.node.relabel.RuleList;
import io.rafttsdb.node.relabel.StoredRelabeling;
import java.util.ArrayList;
import java.util.List;

/** The first line is a rule to add, and the rest the relabeling rules that were set before. */
final class RelabelEditTarget implements FuzzTarget {

  @Override
  public boolean run(byte[] input) {
    String text = new String(input, UTF_8);
    String rule = text.lines().findFirst().orElse("");
    String typed = text.substring(rule.length());
    RuleList before;
    try {
      RelabelRules.check(typed);
      before = RuleList.of(StoredRelabeling.of(typed));
    } catch (IllegalArgumentException e) {
      return false;
    }
    checkRemoving(before);
    RuleList after;
    try {
      after = before.with(rule);
    } catch (IllegalArgumentException e) {
      return false;
    }
    assertThat(after.lines().subList(0, after.size() - 1)).isEqualTo(before.lines());
    assertThat(after.numbersOf(rule)).contains(after.size());
    checkRemoving(after);
    return true;
  }

  /** The command names the rule to remove by the line that it has listed. */
  private static void checkRemoving(RuleList rules) {
    for (int number = 1; number <= rules.size(); number += 1 + rules.size() / 4) {
      List<String> others = new ArrayList<>(rules.lines());
      assertThat(rules.numbersOf(others.remove(number - 1))).contains(number);
      assertThat(rules.without(number).lines()).isEqualTo(others);
    }
  }

  @Override
  public List<byte[]> seeds() {
    return FuzzTarget.texts(
        """
        {source_labels: [__name__], regex: clicks, action: drop}
        # Why.
        - &a {regex: a, action: labeldrop}
        - <<: *a # A remark.
          regex: 'b|é'
        - target_label: c
          replacement: |
            $1
        """,
        """
        {target_label: a, replacement: yes}
        [{source_labels: [a, b], separator: "\\t", modulus: 010, target_label: c, action: hashmod}]
        """);
  }

  @Override
  public List<String> dictionary() {
    return FuzzTarget.words(
        "--- ... !!str !!binary ~ null >- |+ \\N \\L \\0 \\ud800 1.10 keep labelmap lowercase dropequal");
  }
}
