package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Maven passes over a test that is named and not there: so a renamed one would run no more. */
class LongerSuiteTest {

  private static final Path HOME = Path.of("..");
  private static final Pattern SELECTION = Pattern.compile("-Dtest='?([\\w.,#*]+)");

  @Test
  void everyTestThatTheLongerSuitesNameIsThere() throws IOException {
    Set<String> named =
        SELECTION
            .matcher(
                Files.readString(HOME.resolve(".ci/run"))
                    + Files.readString(HOME.resolve(".ci/nightly")))
            .results()
            .flatMap(selection -> Stream.of(selection.group(1).split(",", -1)))
            .map(test -> test.replaceAll("#.*", "").replaceAll(".*\\.", ""))
            .filter(test -> !test.contains("*"))
            .collect(Collectors.toCollection(TreeSet::new));
    assertThat(named).hasSizeGreaterThan(15);
    assertThat(tests()).containsAll(named);
  }

  private static Set<String> tests() throws IOException {
    Set<String> tests = new TreeSet<>();
    try (Stream<Path> modules = Files.list(HOME)) {
      for (Path module : modules.toList()) {
        Path sources = module.resolve("src/test/java");
        if (Files.isDirectory(sources)) {
          try (Stream<Path> files = Files.walk(sources)) {
            files
                .map(file -> file.getFileName().toString())
                .filter(name -> name.endsWith(".java"))
                .forEach(name -> tests.add(name.substring(0, name.length() - 5)));
          }
        }
      }
    }
    return tests;
  }
}
