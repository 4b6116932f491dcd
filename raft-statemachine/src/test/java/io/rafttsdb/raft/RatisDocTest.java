package io.rafttsdb.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.testing.LiveFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The lists of hazards name only tests that exist. */
class RatisDocTest {
  private static final Pattern TEST = Pattern.compile("`(\\w+Test)`");

  @ParameterizedTest
  @ValueSource(strings = {"../docs/ratis.md", "src/test/java/io/rafttsdb/raft/interleavings.md"})
  void everyNamedTestExists(Path page) throws IOException {
    List<String> named =
        TEST.matcher(Files.readString(page))
            .results()
            .map(name -> name.group(1) + ".java")
            .toList();

    List<Path> files = LiveFiles.below(Path.of(".."));
    assertThat(named)
        .isNotEmpty()
        .isSubsetOf(files.stream().map(file -> String.valueOf(file.getFileName())).toList());
  }
}
