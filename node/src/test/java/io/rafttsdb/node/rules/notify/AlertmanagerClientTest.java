package io.rafttsdb.node.rules.notify;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.rafttsdb.node.config.NodeConfig.AlertmanagerAccess;
import io.rafttsdb.node.security.NodeSecurity;
import io.rafttsdb.node.security.TestAuthority;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow
final class AlertmanagerClientTest {

  private static final byte[] NONE = {'[', ']'};

  @Test
  void aCertificateCoversItsNameAndAWildcardOneLabel() {
    assertThat(AlertmanagerClient.covers("Alert_Manager", "alert_manager")).isTrue();
    assertThat(AlertmanagerClient.covers("*.shop.test", "alert_manager.shop.test")).isTrue();
    assertThat(AlertmanagerClient.covers("*.test", "alert_manager.shop.test")).isFalse();
    assertThat(AlertmanagerClient.covers("*", "alert_manager")).isFalse();
    assertThat(AlertmanagerClient.covers("other_manager", "alert_manager")).isFalse();
  }

  @Test
  void changedFilesApplyWithoutARestart(@TempDir Path right, @TempDir Path foreign)
      throws Exception {
    TestAuthority authority = TestAuthority.in(right);
    Path secret = Files.writeString(right.resolve("secret"), "first\n");
    Path authorities = right.resolve("authorities");
    Files.copy(TestAuthority.in(foreign).certificate(), authorities);

    AtomicReference<String> shown = new AtomicReference<>();
    HttpsServer server =
        HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    NodeSecurity ofServer = new NodeSecurity(authority.certify("am"), List::of, () -> false);
    server.setHttpsConfigurator(new HttpsConfigurator(ofServer.ofClient()));
    server.createContext(
        "/",
        exchange -> {
          shown.set(exchange.getRequestHeaders().getFirst("Authorization"));
          // Under load, a request on a kept connection to the JDK's server can time out.
          var _ = exchange.getRequestBody().readAllBytes();
          exchange.getResponseHeaders().set("Connection", "close");
          exchange.sendResponseHeaders(200, -1);
          exchange.close();
        });
    server.start();
    URI address = URI.create("https://127.0.0.1:" + server.getAddress().getPort() + "/");
    AlertmanagerClient client =
        new AlertmanagerClient(address, new AlertmanagerAccess(null, secret, authorities));
    try {
      assertThatThrownBy(() -> client.post(NONE, "")).isInstanceOf(SSLException.class);

      Files.copy(authority.certificate(), authorities, StandardCopyOption.REPLACE_EXISTING);
      assertThat(client.post(NONE, "").status()).isEqualTo(200);
      assertThat(shown).hasValue("Bearer first");

      Files.writeString(secret, "second");
      assertThat(client.post(NONE, "").status()).isEqualTo(200);
      assertThat(shown).hasValue("Bearer second");

      Files.writeString(secret, "two\nlines");
      assertThatThrownBy(() -> client.post(NONE, ""))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("expected one line with a password or token in " + secret);
    } finally {
      server.stop(0);
    }
  }
}
