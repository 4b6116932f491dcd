package io.rafttsdb.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.security.SecurityReport;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class SecurityNotesTest {

  @Test
  void nodesWhoseFilesDifferOrFailAreNamed() {
    SecurityReport rotating =
        new SecurityReport(
            "new", "ca", 0, false, List.of(), List.of(new SecurityReport.Rotation("ann", 1, 5L)));
    SecurityReport failing =
        new SecurityReport("old", "ca", 0, false, List.of("users: permission denied"), List.of());

    assertThat(
            String.join(
                "\n",
                new SecurityNotes(
                        new TreeMap<>(Map.of("a", rotating, "b", failing, "c", rotating)), 3)
                    .lines()))
        .contains(
            "b keeps its previous",
            "permission denied",
            "users differ between [a, c] and [b]",
            "only 2 of 3 nodes. The old one is in use")
        .doesNotContain("All nodes", "CAs differ");
  }
}
