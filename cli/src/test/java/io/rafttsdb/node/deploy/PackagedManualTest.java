package io.rafttsdb.node.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.testing.Integration;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The manual as a package has it, without the sources beside it. */
@Integration
final class PackagedManualTest {

  private static final Pattern LINK = Pattern.compile("]\\((?!https?:)([^)#\\s]+)");

  @Test
  void everyLinkLeadsToAFileOfThePackage(@TempDir Path directory) throws Exception {
    Path script = DeployFiles.TOP.resolve("deploy/package/copy-manual");
    Process copy =
        new ProcessBuilder(script.toString(), directory.toString())
            .redirectErrorStream(true)
            .start();
    String output = copy.inputReader().readAllAsString();
    assertThat(copy.waitFor()).as(output).isZero();

    try (Stream<Path> files = Files.walk(directory)) {
      for (Path page : files.filter(file -> file.toString().endsWith(".md")).toList()) {
        assertThat(LINK.matcher(Files.readString(page)).results().map(link -> link.group(1)))
            .as("the links of %s", page)
            .allMatch(target -> Files.exists(page.resolveSibling(target)));
      }
    }
    assertThat(directory.resolve("README.md")).content().contains("](docs/architecture.md)");
    assertThat(directory.resolve("docs/source.md")).content().contains(" WriteEndpoint");
  }
}
