package io.rafttsdb.node.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.cluster.bootstrap.DataDirectory;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.backup.BackupDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Other local users can read neither the data nor a backup. */
final class ClosedDirectoriesTest {

  @TempDir Path directory;

  @Test
  void aNewDataDirectory() throws Exception {
    DataDirectory.open(directory.resolve("data"), "node1").close();

    assertThat(mode(directory.resolve("data"))).endsWith("0");
  }

  @ParameterizedTest
  @CsvSource({
    "identity, 755, 750",
    "identity, 2775, 2770",
    "identity, 700, 700",
    "lost+found, 755, 750",
    "letters.txt, 755, 755"
  })
  void anExistingOneUnlessItHoldsSomethingElse(String file, String before, String after)
      throws Exception {
    Files.createFile(directory.resolve(file));
    setMode(directory, before);

    DataDirectory.open(directory, "node1").close();

    assertThat(mode(directory)).isEqualTo(after);
  }

  @Test
  void theNewBackupAndTheEarlierOnesButNotTheirParent() throws Exception {
    Path earlier = Files.createDirectory(directory.resolve("20261125T081500Z-0123456789abcdef"));
    Files.createFile(earlier.resolve(BackupDirectory.DESCRIPTION));
    setMode(earlier, "755");
    setMode(directory, "755");

    assertThat(new DirectoryStore(directory).claim("c", Set.of(), _ -> {})).isPresent();

    assertThat(mode(ShardFiles.backups(directory).turns("c").getFirst())).endsWith("0");
    assertThat(mode(earlier)).isEqualTo("750");
    assertThat(mode(directory)).isEqualTo("755");
  }

  private static void setMode(Path path, String octal) throws IOException {
    Files.setAttribute(path, "unix:mode", Integer.parseInt(octal, 8));
  }

  private static String mode(Path path) throws IOException {
    return Integer.toOctalString((Integer) Files.getAttribute(path, "unix:mode") & 0xfff);
  }
}
