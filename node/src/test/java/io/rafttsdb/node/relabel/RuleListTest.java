package io.rafttsdb.node.relabel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.storage.model.Labels;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class RuleListTest {

  private static final String DROP = "{source_labels: [__name__], regex: clicks, action: drop}";

  private static Labels apply(RuleList rules, String... labels) {
    Labels result = RelabelRules.parse(rules.stored()).apply(Labels.of(labels));
    return result == null ? Labels.EMPTY : result;
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "- {regex: a, action: labeldrop}",
        "# Why.\n- regex: a # A remark.\n  action: labeldrop\n\n# The end.\n",
        "  - regex: a\r\n    action: labeldrop\r\n",
        "- &a {regex: a, action: labeldrop}\n- {<<: *a, regex: b}\n",
        "# raft-tsdb: values as written\n- {target_label: a, replacement: yes}\n"
      })
  void theTextStaysAndRemovingTheRuleRestoresIt(String text) {
    RuleList added = RuleList.of(text).with(DROP);

    assertThat(added.stored()).startsWith(text);
    assertThat(added.lines()).hasSize(RuleList.of(text).size() + 1).endsWith(DROP);
    assertThat(added.without(added.size()).stored()).isEqualTo(text);
  }

  @Test
  void aRuleInTheMiddleGoesWithItsOwnLinesOnly() {
    String first = "# One.\n- {regex: a, action: labeldrop}\n";
    String second = "- action: drop # Two.\n  source_labels:\n    - b\n";
    String third = "# Three.\n- regex: c\n  action: labeldrop\n";

    assertThat(RuleList.of(first + second + third).without(2).stored()).isEqualTo(first + third);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "[{regex: a, action: labeldrop}, {regex: b, action: labeldrop}]",
        "- &a {regex: a, action: labeldrop}\n- {<<: *a, regex: b}\n",
        "-\n  regex: a\n  action: labeldrop\n- {regex: b, action: labeldrop}\n...\n",
        "- {regex: a, action: labeldrop}\n- target_label: b\n  replacement: |\n    no line break"
      })
  void whereLinesCannotBeEditedTheRulesStillKeepTheirMeaning(String text) {
    RuleList rules = RuleList.of(text);
    List<String> lines = rules.lines();

    assertThat(rules.with(DROP).lines()).containsExactly(lines.get(0), lines.get(1), DROP);
    assertThat(rules.without(1).lines()).containsExactly(lines.get(1));
    assertThat(rules.without(2).lines()).containsExactly(lines.get(0));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "- {target_label: old, replacement: yes}",
        "[{target_label: old, replacement: yes}]"
      })
  void rulesOfTheFirstReleaseKeepItsReadingBesideOneThatIsReadAsWritten(String text) {
    RuleList added = RuleList.of(text).with("{target_label: new, replacement: yes}");

    assertThat(apply(added, "a", "1")).isEqualTo(Labels.of("a", "1", "old", "true", "new", "yes"));
    assertThat(apply(added.without(2), "a", "1")).isEqualTo(Labels.of("a", "1", "old", "true"));
    assertThat(added.numbersOf(added.line(1))).containsExactly(1);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "1.10",
        "010",
        "1e3",
        "0o7",
        "~",
        "null",
        "",
        " a ",
        "a: b #c",
        "a,b]",
        "a?",
        "'\\\"",
        "a\\nb",
        "\\t\\e",
        "é😀",
        "\\L",
        "<<",
        "=",
        "2027-01-08"
      })
  void anyValueIsStoredAsWrittenOnOneLine(String escaped) {
    String rule = "{target_label: a, replacement: \"" + escaped + "\"}";
    RuleList added = RuleList.of("").with(rule);

    assertThat(added.numbersOf(rule)).containsExactly(1);
    assertThat(added.numbersOf(added.line(1))).containsExactly(1);
    assertThat(added.stored()).hasLineCount(1);
  }

  @Test
  void aNewRuleSeesTheNameThatTheOthersGive() {
    RuleList renaming = RuleList.of("- {target_label: __name__, replacement: clicks}");

    assertThat(apply(renaming.with(DROP), "__name__", "sent")).isEqualTo(Labels.EMPTY);
  }

  @Test
  void rulesAreEqualHoweverTheyAreSpelled() {
    RuleList rules = RuleList.of("- " + DROP + "\n- {regex: a, action: labeldrop}\n- " + DROP);

    assertThat(
            rules.numbersOf(
                "- action: Drop\n  regex: 'clicks'\n  separator: ;\n  source_labels: [__name__]"))
        .containsExactly(1, 3);
    assertThat(rules.numbersOf(DROP.replace("clicks", "click"))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "clicks | expected one rule",
        "{} | expected one rule",
        "[{action: drop}, {action: keep}] | expected one rule",
        "{action: drop | expected a rule in YAML",
        "{regexp: a} | unknown field regexp",
        "{action: dorp} | unknown action dorp",
        "{source_labels: [a], regex: (, action: drop} | is invalid",
        "{source_labels: [__name__], action: drop} | all series alike",
        "{source_labels: [job], regex: .*, action: Drop} | all series alike",
        "{source_labels: [__name__], regex: .+, action: drop} | all series alike",
        "{action: labeldrop} | all series alike",
        "{regex: clicks, action: keep} | all series alike"
      })
  void anInvalidRuleIsRefused(String rule, String reason) {
    assertThatThrownBy(() -> RuleList.of("- " + DROP).with(rule))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(reason);
  }

  @Test
  void theLimitOnTheNumberOfRulesHolds() {
    RuleList full = RuleList.of("- {regex: a, action: labeldrop}\n".repeat(RelabelRules.RULES_MAX));

    assertThatThrownBy(() -> full.with(DROP)).hasMessageContaining("at most 1000 rules");
  }
}
