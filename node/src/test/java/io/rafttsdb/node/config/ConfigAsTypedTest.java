package io.rafttsdb.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.rafttsdb.node.cluster.bootstrap.DataDirectory;
import io.rafttsdb.node.cluster.identity.Identity;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Nothing in a configuration is changed or skipped without a warning. */
final class ConfigAsTypedTest {

  @TempDir Path directory;
  private final List<String> warnings = new ArrayList<>();

  private NodeConfig read(String keys) throws Exception {
    Path file = Files.writeString(directory.resolve("node.conf"), "raft-tsdb {\n" + keys + "\n}");
    return ConfigReader.read(file, Map.of(), warnings::add);
  }

  private Path dataOf(String name, String path) throws Exception {
    try (DataDirectory data = DataDirectory.open(directory.resolve(path), name)) {
      data.save(new Identity.Empty(name));
      return data.path();
    }
  }

  private String pathOf(String key) {
    return new NumericNames(directory, warnings::add)
        .withPaths(ConfigFactory.parseString("name = 01, " + key + " = 2026.10"))
        .getString(key);
  }

  @Test
  void namesAndPathsStayAsTypedWhileAmountsAreNumbers() throws Exception {
    NodeConfig config =
        read("name = 01, storage.path = 2026.10, backup.directory = 1e3, query.max-samples = 5e6");
    assertThat(config.name()).isEqualTo("01");
    assertThat(config.storagePath()).hasToString("2026.10");
    assertThat(config.backups().directory()).hasToString("1e3");
    assertThat(config.queries().samplesMax()).isEqualTo(5_000_000);
    assertThat(read("name = TRUE").name()).isEqualTo("TRUE");
    assertThat(warnings).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"TRUE, true", "Yes, true", "on, true", "False, false", "no, false", "OFF, false"})
  void switchesAreReadInAnyCase(String word, boolean meant) throws Exception {
    assertThat(read("admin-api = " + word).adminApi()).isEqualTo(meant);
  }

  @ParameterizedTest
  @CsvSource({
    // the directory's node; the name and two members as typed; those as read; warnings
    "1, 01, 01, 02, 1, 2, 3",
    "1, 1, 01, 02, 1, 2, 2",
    "01, 01, 01, 02, 01, 02, 0",
    "other, 01, 01, 02, 01, 02, 0",
    "1.1, 1.1, 1.1, 1.10, 1.1, 1.10, 0"
  })
  void aNodeKeepsTheNameInItsDirectory(
      String owner,
      String name,
      String self,
      String peer,
      String readSelf,
      String readPeer,
      int count)
      throws Exception {
    NodeConfig config =
        read(
            """
            name = %s, storage.path = "%s"
            members = [{name = %s, http = "a:1", raft = "a:2"}, {name = %s, http = "b:1", raft = "b:2"}]
            """
                .formatted(name, dataOf(owner, "data"), self, peer));
    assertThat(config.name()).isEqualTo(readSelf);
    assertThat(config.members()).map(MemberAddress::name).containsExactly(readSelf, readPeer);
    assertThat(warnings).hasSize(count);
  }

  @Test
  void aNodeKeepsTheDirectoryThatHasItsData() throws Exception {
    Files.createDirectory(directory.resolve("2026.1"));
    Files.createDirectory(directory.resolve("2026.10"));
    assertThat(pathOf("storage.path")).isEqualTo("2026.10");
    Path data = dataOf("1", "2026.1");
    assertThat(pathOf("storage.path")).isEqualTo("2026.1");
    assertThat(warnings).singleElement().asString().contains("2026.10 is read as 2026.1,");

    Files.createDirectory(DataDirectory.shard(data, 0));
    Files.delete(data.resolve("identity"));
    assertThat(pathOf("storage.path")).as("a damaged directory").isEqualTo("2026.1");

    dataOf("neighbour", "2026.1");
    dataOf("01", "2026.10");
    assertThat(pathOf("storage.path")).isEqualTo("2026.10");
  }

  @Test
  void backupsStayWhereTheyAre() throws Exception {
    Files.createDirectory(directory.resolve("2026.1"));
    assertThat(pathOf("backup.directory")).isEqualTo("2026.1");
    assertThat(warnings).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\"absent.conf\"",
        "\"absent\"",
        "file(\"DIR/absent.conf\")",
        "url(\"file:DIR/absent.conf\")",
        "classpath(\"absent.conf\")"
      })
  void aMissingIncludeIsNamed(String form) throws Exception {
    String what = form.replace("DIR", directory.toString());
    read("include " + what);
    assertThatThrownBy(() -> read("include required(" + what + ")"))
        .isInstanceOf(ConfigError.class)
        .hasMessageContaining("absent");
    assertThat(warnings).singleElement().asString().contains("absent", "include required(");
  }

  @Test
  void includedFilesMayBeEmptyOrIncludeOthers() throws Exception {
    Path more = Files.writeString(directory.resolve("more.conf"), "");
    read("include \"more\"");
    assertThat(warnings).isEmpty();
    Files.writeString(more, "include \"absent.conf\"\nname = 007");
    assertThat(read("include required(\"more.conf\")").name()).isEqualTo("007");
    assertThat(warnings).singleElement().asString().contains("absent.conf");
    Files.writeString(more, "include required(\"absent.conf\")");
    assertThatThrownBy(() -> read("include \"more.conf\"")).hasMessageContaining("absent.conf");
  }

  @Test
  void anEmptyValueIsBlamedOnItsOwnLine() {
    assertThatThrownBy(() -> read("\nzone =\n# a comment\nadmin-api = true\n"))
        .hasMessageContaining("expected a value after \"zone =\"");
  }
}
