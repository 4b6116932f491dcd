package io.rafttsdb.node.cluster.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.config.ConfigReader;
import io.rafttsdb.node.config.NodeConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class MembersWarningsTest {

  private static final String THREE =
      """
      members = [
        { name = a, http = "a:9090", raft = "a:10090" }
        { name = b, http = "b:9090", raft = "b:10090" }
        { name = c, http = "c:9090", raft = "c:10090" }
      ]
      """;

  @TempDir Path directory;

  @Test
  void aPortOnLoopbackIsReportedIfMembersHasAnotherAddress() throws Exception {
    NodeConfig config =
        config(THREE + "http-address = \":9090\", raft-address = \"127.0.0.1:10090\"");

    assertThat(MembersWarnings.ofListenAddresses(config))
        .singleElement()
        .asString()
        .contains("only on 127.0.0.1:10090", "a:10090", "Set raft-address");
    assertThat(MembersWarnings.ofListenAddresses(config(""))).isEmpty();
  }

  @Test
  void aNodeThatRanAloneIsToldHowToAddTheOthers() throws Exception {
    assertThat(MembersWarnings.ofClusterSize(config(THREE), 1).orElseThrow())
        .contains("not replicated", "add-node");
    assertThat(MembersWarnings.ofClusterSize(config(THREE), 3)).isEmpty();
    assertThat(MembersWarnings.ofClusterSize(config(""), 1)).isEmpty();
  }

  @Test
  void theFirstNodeOfAGrownClusterIsToldToSetJoin() throws Exception {
    assertThat(MembersWarnings.ofClusterSize(config(""), 3).orElseThrow()).contains("join = true");
    assertThat(MembersWarnings.ofClusterSize(config("join = true"), 3)).isEmpty();
  }

  private NodeConfig config(String keys) throws Exception {
    String text = "raft-tsdb {\nname = a\n" + keys + "\n}";
    return ConfigReader.read(Files.writeString(directory.resolve("node.conf"), text), Map.of());
  }
}
