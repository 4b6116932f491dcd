package io.rafttsdb.cli.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.cli.Program;
import io.rafttsdb.cli.Program.Run;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.testing.Integration;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Integration
final class RulesCommandTest {

  private static final String GOOD =
      "groups: [{name: a, interval: 1s, rules: [{record: b, expr: up}, {alert: C, expr: up == 0}]}]\n";

  @TempDir Path directory;

  private String file(String name, String text) throws Exception {
    return Files.writeString(directory.resolve(name), text).toString();
  }

  @Test
  void goodFilesAreCounted() throws Exception {
    String good = file("good.yaml", GOOD);
    String empty = file("empty.yaml", "");
    Run run = Program.run("rules", "check", good, empty);
    assertThat(run.out().lines())
        .containsExactly(good + ": 1 group, 2 rules", empty + ": 0 groups, 0 rules");
    assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
  }

  @Test
  void aDirectoryIsCheckedAsItWouldBeLoaded() throws Exception {
    Run none = Program.run("rules", "check", directory.toString());
    assertThat(none.out()).startsWith("expected rule files, found none");
    assertThat(none.exitCode()).isEqualTo(ExitCode.NOT_DONE);

    String good = file("good.yaml", GOOD);
    file("notes.txt", "no rules");
    Run run = Program.run("rules", "check", directory.toString());
    assertThat(run.out().lines()).containsExactly(good + ": 1 group, 2 rules");
    assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
  }

  @Test
  void eachErrorGetsALineAndOtherFilesAreStillChecked() throws Exception {
    String wrong =
        file(
            "wrong.yaml",
            """
            groups:
              - name: a
                rules:
                  - record: b
                    expr: sum(up
                  - alert: c
                    exp: up
            """);
    String good = file("good.yaml", GOOD);
    String missing = directory.resolve("missing.yaml").toString();
    Run run = Program.run("rules", "check", wrong, missing, good);
    assertThat(run.out().lines())
        .containsExactly(
            wrong
                + ":5:21: group \"a\", rule \"b\": expected an expression, got an error at 1:7:"
                + " parse error: unclosed left parenthesis",
            wrong + ":6:9: group \"a\", rule \"c\": expected an expression as expr, got none",
            wrong + ":7:9: group \"a\", rule \"c\": expected expr, got the unknown field exp",
            missing + ": no such file or directory",
            good + ": 1 group, 2 rules");
    assertThat(run.exitCode()).isEqualTo(ExitCode.NOT_DONE);
  }

  @Test
  void filesMayBeAsEditorsSaveThem() throws Exception {
    Path file = directory.resolve("wide.yaml");
    Files.write(file, ("\ufeff" + GOOD).getBytes(StandardCharsets.UTF_16LE));
    assertThat(Program.run("rules", "check", file.toString()).exitCode()).isEqualTo(ExitCode.OK);
    Files.write(file, "groups: [] # \u00e9".getBytes(StandardCharsets.ISO_8859_1));
    assertThat(Program.run("rules", "check", file.toString()).out())
        .isEqualToNormalizingNewlines(
            file + ": line 1: expected UTF-8, found other bytes. Save the text as UTF-8\n");
  }

  @Test
  void aRepeatedRuleIsAWarning() throws Exception {
    String file =
        file(
            "twice.yaml",
            "groups: [{name: a, rules: [{record: b, expr: x}, {record: b, expr: y}]}]");
    Run run = Program.run("rules", "check", file);
    assertThat(run.out())
        .startsWith(file + ":1:50: group \"a\", rule \"b\": expected another name or other labels")
        .contains("(only a warning)", "1 group, 2 rules");
    assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
  }

  @Test
  void theListTellsWhyAGroupIsLateOrFails() throws Exception {
    String overdue = "{'name':'a','health':'err','lastError':'overdue by 2m'}";
    String broken = "{'name':'b','health':'err','lastError':'many-to-many matching'}";

    assertThat(health("'health':'ok'", "{'name':'a','health':'ok'}")).isEqualTo("ok");
    assertThat(health("'health':'late','lastError':'overdue by 2m'", overdue))
        .isEqualTo("late: overdue by 2m");
    assertThat(health("'health':'err','lastError':'overdue by 2m'", overdue + "," + broken))
        .isEqualTo("err: overdue by 2m; 1 failing, b: many-to-many matching");
    assertThat(health("'health':'err'", broken)).isEqualTo("1 failing, b: many-to-many matching");
  }

  private static String health(String fields, String rules) throws Exception {
    String json =
        ("{'file':'f','name':'g','interval':60,'lastEvaluation':'',"
                + fields
                + ",'rules':["
                + rules
                + "]}")
            .replace('\'', '"');
    return RulesListCommand.health(JsonRecords.read(json, RulesListCommand.Group.class));
  }

  @Test
  void aFileHasToBeNamed() {
    assertThat(Program.run("rules", "check").exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(Program.run("rules").exitCode()).isEqualTo(ExitCode.USAGE);
  }

  @Test
  void newRulesAreBackfilled() throws Exception {
    Path rules =
        Files.writeString(
            directory.resolve("old.yml"),
            """
            groups:
              - name: g
                interval: 10m
                rules:
                  - {record: twice, expr: 2 * m, labels: {by: rule}}
                  - {record: thrice, expr: sum(twice) * 1.5}
                  - {record: level, expr: m, labels: {of: one}}
                  - {record: level, expr: 'sum(level{of="one"})', labels: {of: all}}
              - name: own
                rules:
                  - {record: total, expr: (total or 0 * m) + m}
                  - {record: reader, expr: total or m}
                  - {record: harmless, expr: m}
              - name: later
                rules:
                  - {record: early, expr: '2 * {__name__=~"lat."}'}
                  - {record: late, expr: m}
            """);
    try (NodesInProcess nodes = new NodesInProcess(directory, 1, "admin-api = true")) {
      nodes.startAll();
      String url = nodes.uri(0, "").toString();
      long hourAgo = System.currentTimeMillis() - 3_600_000;
      for (int i = 0; i < 15; i++) {
        var _ = nodes.write(0, "m", hourAgo + i * 240_000L, 1 + i, Duration.ofSeconds(10));
      }
      await("a cluster that knows rules")
          .atMost(NodesInProcess.LIMIT)
          .until(
              () -> Program.run("rules", "load", rules.toString(), "--url", url).exitCode() == 0);

      // Five intervals, and the offset by which the newest slot may not be due yet.
      Run run = Program.run("rules", "backfill", "old", "g", "--start", "51m", "--url", url);
      assertThat(run.exitCode()).as(run.out() + run.err()).isZero();
      String ratio = "max_over_time(thrice%5B2h%5D)/ignoring(by)max_over_time(twice%5B2h%5D)";
      assertThat(nodes.get(0, "/api/v1/query?query=" + ratio).body()).contains(",\"1.5\"]");
      String recorded = nodes.get(0, "/api/v1/query?query=twice%5B2h%5D").body();
      assertThat(recorded).contains("\"by\":\"rule\"");
      List<Double> times =
          Pattern.compile("\\[([0-9.]+),\"")
              .matcher(recorded)
              .results()
              .map(each -> Double.valueOf(each.group(1)))
              // The group's first evaluation is at once, less the offset, and not in step.
              .filter(seconds -> seconds * 1000 < hourAgo + 3_600_000 - 11_000)
              .toList();
      assertThat(times).hasSizeBetween(5, 6);
      for (int i = 1; i < times.size(); i++) { // as the cluster itself goes on
        assertThat(Math.round(times.get(i) - times.get(i - 1))).isEqualTo(600);
      }
      assertThat(Program.run("rules", "backfill", "old", "x", "--start", "1h", "--url", url).out())
          .contains("has no group x in namespace old");

      Run later = Program.run("rules", "backfill", "old", "later", "--start", "1h", "--url", url);
      assertThat(later.exitCode()).isEqualTo(ExitCode.NOT_DONE);
      assertThat(later.out()).contains("not backfilled: early.");
      String past = "%5B2h%5D%20offset%205m";
      assertThat(nodes.get(0, "/api/v1/query?query=late" + past).body()).contains("late");

      Run own = Program.run("rules", "backfill", "old", "own", "--start", "1h", "--url", url);
      assertThat(own.exitCode()).isEqualTo(ExitCode.NOT_DONE);
      assertThat(own.out()).contains("not backfilled: total, reader.");
      assertThat(nodes.get(0, "/api/v1/query?query=harmless" + past).body()).contains("harmless");
      for (String name : List.of("early", "total", "reader")) {
        assertThat(nodes.get(0, "/api/v1/query?query=" + name + past).body())
            .contains("\"result\":[]");
      }
    }
  }

  @Test
  void aBadStartOfABackfillIsAnErrorOfUsage() throws Exception {
    for (String start : List.of("soon", "3x")) {
      Run run = Program.run("rules", "backfill", "old", "g", "--start", start);

      assertThat(run.exitCode()).isEqualTo(ExitCode.USAGE);
      assertThat(run.err()).contains("--start", start);
    }
  }

  @Test
  void syncMakesTheClustersRulesMatchTheFiles() throws Exception {
    Path rules = Files.createDirectory(directory.resolve("rules"));
    Files.writeString(rules.resolve("a.yml"), GOOD);
    Files.writeString(rules.resolve("b.yaml"), "groups: [{name: g, rules: []}]\n");
    try (NodesInProcess nodes = new NodesInProcess(directory, 1, "")) {
      nodes.startAll();
      String url = nodes.uri(0, "").toString();
      await("a cluster that knows rules")
          .atMost(NodesInProcess.LIMIT)
          .until(
              () -> Program.run("rules", "load", rules + "/b.yaml", "--url", url).exitCode() == 0);

      Run sync = Program.run("rules", "sync", rules.toString(), "--url", url);
      assertThat(sync.out().lines().map(line -> line.replaceAll(" +", " ").strip()))
          .containsExactly("CHANGE NAMESPACE GROUP RULES", "add a a b, C");
      assertThat(Program.run("rules", "diff", rules.toString(), "--url", url).out())
          .startsWith("no difference");
      assertThat(Program.run("rules", "list", "--url", url).out().lines())
          .hasSize(2) // a group without rules is not shown
          .anyMatch(line -> line.matches("a +a +2 +1s .*"));
      await("nothing has written up")
          .atMost(NodesInProcess.LIMIT)
          .until(() ->
              Program.run("rules", "list", "--url", url)
                  .out()
                  .contains("ok, no series for b and 1 more"));

      Run wrong = Program.run("rules", "delete", "a", "x", "--url", url);
      assertThat(wrong.exitCode()).isEqualTo(ExitCode.NOT_DONE);
      assertThat(wrong.out()).contains("has no group x of a, expected one of a");
      assertThat(Program.run("rules", "delete", "a", "--url", url).exitCode()).isZero();
      assertThat(Program.run("rules", "diff", rules.toString(), "--url", url).out())
          .contains("add", "b, C");
    }
  }
}
