package io.rafttsdb.node.cluster.messages;

import io.rafttsdb.node.http.ServerSecurity;
import io.rafttsdb.node.security.NodeSecurity;
import io.rafttsdb.node.security.TestAuthority;
import io.rafttsdb.testing.Slow;
import java.nio.file.Path;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;

/** The same between nodes that know each other by their certificates. */
@Slow
final class SecuredShardPeersTest extends ShardPeersTest {

  private static NodeSecurity node;

  @BeforeAll
  static void makeCertificate(@TempDir Path files) throws Exception {
    node = new NodeSecurity(TestAuthority.in(files).certify("node"), List::of, () -> false);
  }

  @Override
  SSLContext tls() {
    return node.ofClient();
  }

  @Override
  ServerSecurity security() {
    return node.ofServer();
  }
}
