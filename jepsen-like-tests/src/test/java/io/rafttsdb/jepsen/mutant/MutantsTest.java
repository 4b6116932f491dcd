package io.rafttsdb.jepsen.mutant;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Quickly, what only the longer run of the mutants would find: a mistake that fits no more. */
@Slow
class MutantsTest {

  private static final Path HOME = Path.of("..");

  static List<Mutant> mutants() {
    return Mutants.ALL;
  }

  @ParameterizedTest
  @MethodSource("mutants")
  void eachMutantAppliesAndItsTestsExist(Mutant mutant, @TempDir Path directory) throws Exception {
    mutant.change().write(HOME, directory.resolve("classes"));
    for (String test : mutant.detector().tests()) {
      String[] parts = test.split("#", 2);
      assertThat(source(parts[0])).as(test).contains(parts.length == 1 ? "@Test" : parts[1] + "(");
    }
  }

  private static String source(String type) throws IOException {
    String file = "src/test/java/" + type.replace('.', '/') + ".java";
    try (Stream<Path> modules = Files.list(HOME)) {
      Path found =
          modules
              .map(module -> module.resolve(file))
              .filter(Files::exists)
              .findFirst()
              .orElseThrow(() -> new AssertionError("no test " + type));
      return Files.readString(found);
    }
  }
}
