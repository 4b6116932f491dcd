package io.rafttsdb.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Rules for the tests of all modules. It reads their sources, as no class path has them all. */
final class TestSourcesTest {

  private static final Path TOP = Path.of("..");

  @Test
  void noTestDrawsItsOwnSeed() throws IOException {
    assertThat(
            classesWith(
                "new (Splittable)?Random\\((\\)|System\\.)|ThreadLocalRandom\\.current"
                    + "|Math\\.random|(?i:seed) = System\\."))
        .as("use @SeededTest or Seeds; for names and ports that must differ, SecureRandom")
        .containsExactly("BansTest"); // its examples of banned calls never run
  }

  @Test
  void noTestIsSkippedWithoutAReason() throws IOException {
    assertThat(classesWith("(\\s|Assumptions\\.)abort\\(\\);")).isEmpty();
  }

  @Test
  void noTestLooksForPrometheusOrPromtoolByItself() throws IOException {
    assertThat(classesWith("get\\w*\\(\"PROMETHEUS_HOME\"|\"promtool\"\\)"))
        .as("use PrometheusProcess or Promtool")
        .isEmpty();
  }

  @Test
  void noTestHasItsOwnStarterOfNodes() throws IOException {
    assertThat(classesWith("new ProcessBuilder\\([^;]*\"(server|demo)\""))
        .as("use ServerProcess, with JavaCommand or the launcher")
        .isEmpty();
  }

  @Test
  void theProductDoesNotDependOnThisModule() throws IOException {
    List<String> users = new ArrayList<>();
    for (String module : matches("<module>(.*)<", Files.readString(TOP.resolve("pom.xml")))) {
      String pom = Files.readString(TOP.resolve(module).resolve("pom.xml"));
      if (!matches("(test-support)</artifactId>(?!\\s*<scope>test<)", pom).isEmpty()) {
        users.add(module);
      }
    }
    assertThat(users)
        .containsOnly("test-support", "jepsen-like-tests", "benchmarks", "examples/leader-kills");
  }

  /** Maven passes over a name that matches nothing, so a renamed test would no longer run. */
  @Test
  void everyTestThatCiNamesExists() throws IOException {
    String scripts =
        Files.readString(TOP.resolve(".ci/run")) + Files.readString(TOP.resolve(".ci/stage"));
    List<String> named = matches("\\b([A-Z]\\w+Test)\\b", scripts);

    assertThat(named).isNotEmpty().isSubsetOf(classesWith("class "));
  }

  private static List<String> classesWith(String regex) throws IOException {
    Pattern pattern = Pattern.compile(regex);
    List<String> found = new ArrayList<>();
    for (String module : matches("<module>(.*)<", Files.readString(TOP.resolve("pom.xml")))) {
      try (Stream<Path> files = Files.walk(TOP.resolve(module).resolve("src"))) {
        for (Path file : files.filter(TestSourcesTest::isTestSource).toList()) {
          if (pattern.matcher(Files.readString(file)).find()) {
            found.add(String.valueOf(file.getFileName()).replace(".java", ""));
          }
        }
      }
    }
    return found;
  }

  private static boolean isTestSource(Path file) {
    return file.toString().matches(".*/src/test/java/.*\\.java");
  }

  private static List<String> matches(String regex, String text) {
    return Pattern.compile(regex).matcher(text).results().map(match -> match.group(1)).toList();
  }
}
