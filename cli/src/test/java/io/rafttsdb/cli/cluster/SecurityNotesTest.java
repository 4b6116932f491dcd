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
            "new",
            List.of("ca"),
            "ca",
            "",
            0,
            false,
            List.of(),
            List.of(new SecurityReport.Rotation("ann", 1, 5L)));
    SecurityReport failing =
        new SecurityReport(
            "old",
            List.of("ca"),
            "ca",
            "",
            0,
            false,
            List.of("users: permission denied"),
            List.of());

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
            "not known to work everywhere yet. The old one is in use")
        .doesNotContain("All nodes", "CAs differ");
  }

  @Test
  void nodesThatStillNeedTheOldAuthorityAreNamed() {
    assertThat(new SecurityNotes(Map.of("a", signedBy("new"), "b", signedBy("old")), 2).lines())
        .contains("All nodes trust 2 CAs. These still need the old one: b.");

    assertThat(new SecurityNotes(Map.of("a", signedBy("new")), 2).lines())
        .as("while b is silent")
        .singleElement()
        .asString()
        .endsWith("are unknown.");
  }

  @Test
  void aRefusedCertificateIsAFaultLikeAFailedReload() {
    assertThat(signedBy("new").fault()).isEmpty();
    assertThat(
            new SecurityReport("", List.of(), "", "expired", 0, false, List.of(), List.of())
                .fault())
        .contains("expired");
    assertThat(
            new SecurityReport("", List.of(), "", "", 0, false, List.of("unreadable"), List.of())
                .fault())
        .contains("unreadable");
  }

  private static SecurityReport signedBy(String issuer) {
    return new SecurityReport(
        "users", List.of("old", "new"), issuer, "", 0, false, List.of(), List.of());
  }
}
