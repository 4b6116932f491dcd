package io.rafttsdb.node.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.testing.LiveFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Links within the manual, and those that the last release prints, lead to a file and a heading.
 */
final class DocLinksTest {

  private static final Pattern LINK = Pattern.compile("]\\((?!https?:)([^)\\s]+)");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)");
  private static final Pattern FENCED_CODE = Pattern.compile("(?ms)^```.*?^```");

  /**
   * What the messages, help, alerts, web page and shipped files of the last release, 0.4.0, refer
   * to. Where they name a section or a topic in words, it is listed by its anchor. Users keep those
   * files through an upgrade, so the list changes only after a release.
   */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "CONTRIBUTING.md",
        "deploy/README.md",
        "docs/adr/0032-jvm-options.md",
        "docs/building.md",
        "docs/getting-started.md",
        "docs/ha-pairs.md",
        "docs/history.md",
        "docs/history.md#going-back",
        "docs/load-balancers.md",
        "docs/moving.md#from-prometheus",
        "docs/operations.md",
        "docs/operations.md#a-node-differs",
        "docs/operations.md#alerts",
        "docs/operations.md#prometheus-as-the-sender",
        "docs/promql.md",
        "docs/recovery.md",
        "docs/replication.md#group-commit",
        "docs/rules.md#limits",
        "docs/scaling.md",
        "docs/security.md",
        "docs/security.md#changing-the-ca",
        "docs/security.md#renewing-certificates",
        "docs/senders.md",
        "docs/settings.md",
        "docs/sizing.md#java-options",
        "docs/tenants.md",
        "docs/thanos.md",
        "docs/upgrading.md"
      })
  void aReleasedLinkStillResolves(String link) throws IOException {
    assertThat(resolves(DeployFiles.TOP.resolve("README.md"), link)).as(link).isTrue();
  }

  /** Pages lead to classes, too, which move. */
  @Test
  void everyLinkResolves() throws IOException {
    List<Path> pages = pages();
    Set<String> broken = new TreeSet<>();
    for (Path page : pages) {
      for (String link : linksIn(page)) {
        if (!resolves(page, link)) {
          broken.add(DeployFiles.TOP.relativize(page) + ": " + link);
        }
      }
    }

    assertThat(pages).hasSizeGreaterThan(20);
    assertThat(broken).isEmpty();
  }

  @Test
  void theIndexListsEveryPage() throws IOException {
    Path docs = DeployFiles.TOP.resolve("docs");
    Path index = docs.resolve("README.md");
    List<String> names =
        pages().stream()
            .filter(page -> docs.equals(page.getParent()) && !page.equals(index))
            .map(page -> docs.relativize(page).toString())
            .toList();

    assertThat(names).hasSizeGreaterThan(20).isSubsetOf(linksIn(index));
  }

  @Test
  void aMissingFileOrHeadingIsNoticed(@TempDir Path directory) throws IOException {
    Path page =
        Files.writeString(directory.resolve("a.md"), "## From 0.2.0\n```sh\n# comment\n```\n");

    assertThat(resolves(page, "#from-020")).isTrue();
    assertThat(resolves(page, "a.md#from-010")).isFalse();
    assertThat(resolves(page, "#comment")).isFalse();
    assertThat(resolves(page, "b.md")).isFalse();
  }

  private static boolean resolves(Path page, String link) throws IOException {
    String[] parts = link.split("#", 2);
    Path target = parts[0].isEmpty() ? page : page.resolveSibling(parts[0]);
    return Files.exists(target) && (parts.length == 1 || anchorsIn(target).contains(parts[1]));
  }

  /** As GitHub derives them from the headings. */
  private static List<String> anchorsIn(Path page) throws IOException {
    return HEADING
        .matcher(FENCED_CODE.matcher(Files.readString(page)).replaceAll(""))
        .results()
        .map(heading -> heading.group(1).toLowerCase(Locale.ROOT))
        .map(title -> title.replaceAll("[^\\w -]", "").replace(' ', '-'))
        .toList();
  }

  private static List<String> linksIn(Path page) throws IOException {
    return LINK.matcher(Files.readString(page)).results().map(link -> link.group(1)).toList();
  }

  static List<Path> pages() throws IOException {
    return LiveFiles.below(DeployFiles.TOP).stream()
        .filter(path -> path.toString().endsWith(".md"))
        .filter(path -> !path.toString().matches(".*/(target|node_modules)/.*"))
        .toList();
  }
}
