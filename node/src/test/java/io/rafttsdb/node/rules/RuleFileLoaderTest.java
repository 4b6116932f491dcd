package io.rafttsdb.node.rules;

import static io.rafttsdb.node.NodesInProcess.LIMIT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.diagnosis.DiagnosisEndpoints;
import io.rafttsdb.node.rules.file.RuleFiles;
import io.rafttsdb.testing.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An operator edits the nodes' rule files, restarts them, and gives commands in between. */
@Slow
final class RuleFileLoaderTest {

  private static final String RULES = "/prometheus/config/v1/rules";

  @TempDir private Path directory;
  private Path files;

  @SuppressWarnings("NullAway.Init") // each test starts them
  private NodesInProcess nodes;

  @BeforeEach
  void createDirectory() throws Exception {
    files = Files.createDirectory(directory.resolve("rules"));
  }

  @AfterEach
  void close() {
    nodes.close();
  }

  /** An alert such as A1 is a version of the group A. */
  private static String group(String alert) {
    return "{name: " + alert.charAt(0) + ", rules: [{alert: " + alert + ", expr: up == 0}]}";
  }

  private void write(String namespace, String... alerts) throws Exception {
    List<String> groups = List.of(alerts).stream().map(RuleFileLoaderTest::group).toList();
    Files.writeString(files.resolve(namespace + ".yml"), "groups: " + groups);
  }

  private void start(int size) throws Exception {
    nodes = new NodesInProcess(directory, size, "rule_files = [\"" + files + "\"]");
    nodes.startAll();
    for (int node = 0; node < size; node++) {
      awaitRecord(node);
    }
  }

  private void awaitRecord(int node) throws Exception {
    RuleFileRecord expected = RuleFileRecord.of(RuleFiles.read(List.of(files.toString())));
    await()
        .atMost(LIMIT)
        .until(() -> RuleFileRecord.read(nodes.dataOf(node)).equals(Optional.of(expected)));
  }

  private void restart(int node) throws Exception {
    nodes.handOverAndStop(node);
    nodes.start(node);
    nodes.awaitReady(node);
  }

  private void command(String namespace, String alert) {
    byte[] body = group(alert).getBytes(UTF_8);
    await()
        .atMost(LIMIT)
        .until(() -> nodes.post(0, RULES + "/" + namespace, body).statusCode() == 202);
  }

  private void assertAlerts(String... expected) throws Exception {
    var answer =
        await().atMost(LIMIT).until(() -> nodes.get(0, RULES), each -> each.statusCode() == 200);
    assertThat(answer.body().lines().filter(line -> line.contains("alert: ")))
        .map(line -> line.substring(line.lastIndexOf(' ') + 1))
        .containsExactlyInAnyOrder(expected);
  }

  private String overview(int node) throws Exception {
    return nodes.get(node, DiagnosisEndpoints.OVERVIEW + "?local=true").body();
  }

  private void awaitProblem(int node, String text) {
    await().atMost(LIMIT).untilAsserted(() -> assertThat(overview(node)).contains(text));
  }

  @Test
  void anEditChangesOnlyItsGroupsAndOnlyOnce() throws Exception {
    write("one", "A1", "B1", "C1");
    write("two", "D1");
    start(3);
    command("one", "B2");
    command("one", "E1");
    command("two", "D2");
    command("three", "F1");

    write("one", "A2", "B1", "G1");
    restart(1);
    awaitRecord(1);
    assertAlerts("A2", "B2", "G1", "E1", "D2", "F1");
    awaitProblem(
        1,
        "n1 has rule files that differ from the cluster's rules, in the groups one/B, one/E, two/D");

    command("one", "A3");
    restart(2);
    awaitRecord(2);
    restart(1);
    awaitProblem(1, "one/A");
    assertAlerts("A3", "B2", "G1", "E1", "D2", "F1");
  }

  @Test
  void aNodeThatHasMissedEditsBringsOnlyTheNewOne() throws Exception {
    write("one", "A1", "B1", "C1");
    start(3);
    write("one", "A2", "B1");
    restart(1);
    awaitRecord(1);
    command("one", "A3");
    command("one", "C2");

    write("one", "A2", "B2");
    restart(2);
    awaitRecord(2);

    assertAlerts("A3", "B2", "C2");
  }

  @Test
  void aNewFileCanBeCorrectedBeforeAllNodesHaveIt() throws Exception {
    write("one", "A1");
    start(3);
    write("two", "B1");
    restart(1);
    awaitRecord(1);

    write("two", "B2");
    restart(2);
    awaitRecord(2);

    assertAlerts("A1", "B2");
  }

  @Test
  void withoutARecordTheFilesAreOnlyRecorded() throws Exception {
    write("one", "A1");
    start(1);
    Files.delete(nodes.dataOf(0).resolve(RuleFileRecord.FILE_NAME));
    write("one", "A2");
    write("two", "B1");

    restart(0);
    awaitRecord(0);
    assertAlerts("A1");
    awaitProblem(0, "in the groups one/A, two/B");

    write("one", "A3");
    restart(0);
    awaitRecord(0);
    assertAlerts("A3");

    command("two", "B1");
    assertThat(overview(0)).doesNotContain("rule files");
  }

  @Test
  void aNewFileOverwritesNothingAndARemovedOneDeletesNothing() throws Exception {
    write("one", "A1");
    start(1);
    command("two", "B1");
    Files.delete(files.resolve("one.yml"));
    write("two", "B2", "D1");
    write("three", "C1");

    restart(0);
    awaitRecord(0);

    assertAlerts("A1", "B1", "C1", "D1");
    awaitProblem(0, "that the cluster still evaluates: one");
    awaitProblem(0, "in the groups two/B");
  }

  @Test
  void anInvalidFileIsReportedAndItsCorrectionIsAnEdit() throws Exception {
    write("one", "A1");
    start(1);
    Files.writeString(files.resolve("one.yml"), "groups: [{name: A, rules: [{alert: A2}]}]");
    restart(0);
    awaitProblem(0, "n0 can't read its rule_files: " + files.resolve("one.yml"));
    assertAlerts("A1");

    write("one", "A2");
    awaitProblem(0, "in the groups one/A");
    assertAlerts("A1");
    restart(0);
    awaitRecord(0);
    assertAlerts("A2");
  }

  @Test
  void aNameThatIsTooLongKeepsOnlyItsNamespaceFromTheFirstLoad() throws Exception {
    write("one", "A1");
    String tooLong = "{name: " + "n".repeat(1_100) + ", rules: []}";
    Files.writeString(files.resolve("two.yml"), "groups: " + List.of(group("B1"), tooLong));
    nodes = new NodesInProcess(directory, 1, "rule_files = [\"" + files + "\"]");
    nodes.startAll();
    awaitProblem(0, "two/B");
    assertAlerts("A1");

    write("two", "B1", "C1");
    restart(0);
    awaitRecord(0);
    assertAlerts("A1", "B1", "C1");
  }

  @Test
  void aFileThatWasMissingForOneStartUndoesNoCommand() throws Exception {
    write("one", "A1", "B1");
    write("two", "C1");
    start(1);
    assertThat(nodes.delete(0, RULES + "/one/B").statusCode()).isEqualTo(202);
    Files.delete(files.resolve("one.yml"));
    restart(0);
    awaitRecord(0);

    write("one", "A1", "B1");
    restart(0);
    awaitRecord(0);

    assertAlerts("A1", "C1");
  }

  @Test
  void deletedRulesDoNotComeBack() throws Exception {
    write("one", "A1");
    start(1);
    assertThat(nodes.delete(0, RULES + "/one").statusCode()).isEqualTo(202);

    restart(0);

    awaitProblem(0, "in the groups one/A");
    assertAlerts();
  }
}
