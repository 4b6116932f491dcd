package io.rafttsdb.node.rules.file;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RuleFilesTest {

  @Test
  void aFileOfCortextoolNamesItsNamespace(@TempDir Path directory) throws Exception {
    String groups = "groups: [{name: g, rules: []}]\n";
    String longName = "shop-" + "x".repeat(200);
    Files.writeString(directory.resolve("a.yaml"), groups + "namespace: " + longName + "\n");
    Files.writeString(directory.resolve("b.yaml"), groups);

    assertThat(RuleFiles.read(List.of(directory.toString()))).containsOnlyKeys(longName, "b");
  }
}
