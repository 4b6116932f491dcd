package io.rafttsdb.node.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.node.config.ConfigReader;
import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.node.config.NodeConfig.SecurityFiles;
import io.rafttsdb.testing.Slow;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow
final class NodeSecurityTest {

  @Test
  void aMissingKeyIsNamed(@TempDir Path directory) throws Exception {
    SecurityFiles files = TestAuthority.in(directory.resolve("tls")).certify("n0");
    String text = "raft-tsdb {\n" + TestAuthority.configuration(files) + "\n}";
    NodeConfig config =
        ConfigReader.read(Files.writeString(directory.resolve("node.conf"), text), Map.of());
    Files.delete(files.privateKey());
    var clock = new TokenClock(InstantSource.system(), () -> true, System::nanoTime);

    assertThatThrownBy(
            () -> NodeSecurity.of(config, List::of, () -> false, () -> {}, directory, clock))
        .hasMessageContaining(files.privateKey() + ": no such file")
        .hasMessageNotContaining("Exception");
  }

  /** Not with a real file, since root may read them all. */
  @Test
  void anUnreadableKeyLeadsToChown() {
    assertThat(NodeSecurity.explain(new AccessDeniedException("n0.key")))
        .startsWith("n0.key: permission denied")
        .contains("chown");
  }
}
