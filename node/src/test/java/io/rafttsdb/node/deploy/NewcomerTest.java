package io.rafttsdb.node.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Ten questions that the README and the names of folders answer for somebody who is new here. This
 * keeps the signposts true when code moves; whether they are understood, only a reader can tell.
 */
final class NewcomerTest {

  private static final String README = DeployFiles.text("../README.md");

  @ParameterizedTest(name = "Where {0}?")
  @CsvSource({
    "is a sample appended,               tsdb-storage,      storage/head/MemSeries,                 int append(",
    "is a sample compressed,             tsdb-storage,      storage/chunk/XorWriter,                append(",
    "are blocks merged,                  tsdb-storage,      storage/shard/compact/Compactor,        compact(",
    "is an old block chosen for removal, tsdb-storage,      storage/shard/compact/RetentionPlanner, RetentionPlan plan(",
    "is a snapshot installed,            raft-statemachine, raft/SnapshotInstaller,                 install(",
    "is a torn log repaired,             raft-statemachine, raft/log/LogCheck,                      record Repair(",
    "is rate computed,                   promql,            promql/function/Rates,                  extrapolated("
  })
  void theReadmeLinksTheAnswer(String question, String module, String type, String code) {
    String file = module + "/src/main/java/io/rafttsdb/" + type + ".java";
    assertThat(README).contains("(" + file + ")");
    assertThat(Path.of(DeployFiles.TOP.toString(), file)).content().contains(code);
  }

  @ParameterizedTest(name = "Where {0}?")
  @CsvSource({
    "does an OTLP request become samples, ingest/otlp/OtlpTranscoder",
    "are alerts sent to an Alertmanager,  rules/Notifier"
  })
  void aFolderOfTheNodeNamesTheAnswer(String question, String type) {
    assertThat(DeployFiles.TOP.resolve("node/src/main/java/io/rafttsdb/node/" + type + ".java"))
        .exists();
  }

  @Test
  void theReadmeSaysHowToRunOneTest() {
    assertThat(README).contains("mvn -pl MODULE -am test -Dtest='CLASS#METHOD'");
    assertThat(DeployFiles.text("../pom.xml"))
        .as("the other modules of -am have no such test")
        .contains("<surefire.failIfNoSpecifiedTests>false<");
  }
}
