package io.rafttsdb.node.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.typesafe.config.ConfigFactory;
import io.rafttsdb.node.config.ConfigReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node accepts the docs' examples of its configuration as they are printed. */
final class ConfigSnippetsTest {

  private static final Pattern CODE_BLOCK =
      Pattern.compile("(?m)^ *```.*\\n((?s:.*?))^ *```|(?<=\\n\\n)(?: {4}.*\\n+)++");

  @TempDir Path directory;

  @Test
  void everySnippetIsAccepted() throws IOException {
    // Any known key marks a snippet, so that one without the enclosing raft-tsdb is found too.
    String keys =
        String.join(
            "|", ConfigFactory.parseResources("reference.conf").getObject("raft-tsdb").keySet());
    Pattern start = Pattern.compile("\\s*(?:#.*\\s+)*(?:raft-tsdb|" + keys + ")[.a-z-]* +[={]");
    int count = 0;
    for (Path page : pages()) {
      List<String> snippets =
          CODE_BLOCK
              .matcher(Files.readString(page))
              .results()
              .map(block -> block.group(1) == null ? block.group() : block.group(1))
              .filter(block -> start.matcher(block).lookingAt())
              .toList();
      for (String snippet : snippets) {
        Path file = Files.writeString(directory.resolve("node.conf"), snippet);
        assertThatCode(() -> ConfigReader.read(file, Map.of()))
            .as("%s: %s", page, snippet)
            .doesNotThrowAnyException();
        count++;
      }
    }
    assertThat(count).isGreaterThanOrEqualTo(2);
  }

  private static List<Path> pages() throws IOException {
    try (Stream<Path> files = Files.walk(DeployFiles.TOP)) {
      return files
          .filter(path -> path.toString().endsWith(".md"))
          .filter(path -> !path.toString().matches(".*/(target|node_modules)/.*"))
          .toList();
    }
  }
}
