package io.rafttsdb.node.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.node.relabel.RelabelRules;
import io.rafttsdb.node.rules.file.RuleFile;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** What Go's YAML reader takes beyond SnakeYAML. {@link PromtoolRulesTest} confirms the files. */
final class UnusualYamlTest {

  private static final String START =
      "groups:\n- name: g\n  rules:\n  - alert: A\n    expr: up\n    annotations:\n      a:";

  /** Each with the value of its annotation. */
  static Map<String, String> files() {
    Map<String, String> files = new HashMap<>();
    files.put(START + " b\n---\n", "b");
    files.put("---\n" + START + " b\n...\n---\n# end\n", "b");
    files.put(START + "\tb\tc\t# comment\n", "b\tc");
    files.put(START + " \t 'b\\'\t\n", "b\\");
    files.put(START + " b\n        \tc\n", "b c");
    files.put(START + "\t|\t# comment\n        b\n        \tc\n", "b\n\tc\n");
    files.put(START + " \"it\\'s \\\\' \\\t\\n\"\n", "it's \\' \t\n");
    files.put(START + " b\n    record: null\n  -\n  limit: 1_000\n", "b");
    files.put(
        "{\n\t\"groups\":\t[{\n\t \t\"name\": \"g\", \"limit\": 1e3\n\t\t, \"rules\": [{\"alert\":"
            + " \"A\", \"expr\": \"up\", \"annotations\": {\"a\": \"b\"}}]\n\t}]\n}\n",
        "b");
    return files;
  }

  private static String annotation(String yaml) {
    return RuleFile.parse(yaml).getFirst().rules().getFirst().annotations().getOrDefault("a", "");
  }

  @Test
  void unusualFilesAreAccepted() {
    files().forEach((yaml, value) -> assertThat(annotation(yaml)).as(yaml).isEqualTo(value));
  }

  @Test
  void aBlockMayBeginWithATab() {
    assertThat(annotation(START + " |\n        \tb\n        c\n")).isEqualTo("\tb\nc\n");
  }

  @Test
  void indentingByTabsAndASecondDocumentAreRefused() {
    for (String yaml : List.of("groups:\n\t- name: g\n", "groups:\n- name: g\n \trules: []\n")) {
      assertThatThrownBy(() -> RuleFile.parse(yaml)).hasMessageContaining("a tab in the indent");
    }
    assertThatThrownBy(() -> RuleFile.parse("groups: []\n---\ngroups: []\n"))
        .hasMessageContaining("3:1: expected YAML, got a second document");
  }

  @Test
  void aRefusalPointsToANoBreakSpace() {
    String file = START + " b\n";
    for (String before : List.of("name:", "alert:", "expr:", " a:", "-", "\n ")) {
      assertThatThrownBy(() -> RuleFile.parse(file.replace(before + " ", before + "\u00a0")))
          .hasMessageContaining("no-break space");
    }
    for (String rules : List.of("- action:\u00a0drop", "- action:\u00a0drop\n  regex: a")) {
      assertThatThrownBy(() -> RelabelRules.parse(rules))
          .hasMessageContaining("line 1 has a no-break space in column 10");
    }
    assertThat(annotation(START + " |\n        Note:\u00a0b\n")).isEqualTo("Note:\u00a0b\n");
  }
}
