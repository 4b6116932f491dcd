package io.rafttsdb.node.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.node.config.NodeConfig.SecurityFiles;
import io.rafttsdb.node.http.HttpServer.HttpLimits;
import io.rafttsdb.node.security.NodeSecurity;
import io.rafttsdb.node.security.TestAuthority;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** All that the server does, over TLS, and what it says to those who may not ask. */
@Slow
final class SecuredHttpServerTest extends HttpServerTest {

  private static final String SECRET = "Authorization: Bearer x\r\n";

  private static SSLContext user;
  private static SSLContext node;
  private static SSLContext stranger;
  private static ServerSecurity security;

  @BeforeAll
  static void makeCertificates(@TempDir Path files) throws Exception {
    TestAuthority authority = TestAuthority.in(files);
    SecurityFiles ofNode = authority.certify("node");
    NodeSecurity ofServer = new NodeSecurity(ofNode, List::of, () -> false);
    user = authority.client();
    node = ofServer.ofClient();
    SecurityFiles foreign = TestAuthority.in(files.resolve("foreign")).certify("node");
    stranger =
        new NodeSecurity(
                new SecurityFiles(
                    foreign.certificate(),
                    foreign.privateKey(),
                    ofNode.nodeAuthorities(),
                    foreign.users()),
                List::of,
                () -> false)
            .ofClient();
    security =
        new ServerSecurity(
            ofServer.ofServer().key(),
            ofServer.ofServer().trust(),
            _ -> true,
            SecuredHttpServerTest::check);
  }

  /** Only nodes may say who they are; a stand-in for what a real guard looks up. */
  private static AccessCheck.Decision check(
      Access access, @Nullable String authorization, boolean isNode, String address) {
    boolean isRefused = authorization == null ? access == Access.ADMIN : !isNode;
    return isRefused
        ? new AccessCheck.Refusal(authorization == null ? 401 : 403, "refused")
        : AccessCheck.Pass.TO_ALL;
  }

  @Override
  ServerSecurity security() {
    return security;
  }

  @Override
  Socket connect(InetSocketAddress address) throws IOException {
    return user.getSocketFactory().createSocket("127.0.0.1", address.getPort());
  }

  @Override
  RawClient node() throws IOException {
    return new RawClient(
        node.getSocketFactory().createSocket("127.0.0.1", server().address().getPort()));
  }

  @Test
  void unauthorizedRequestsAreRejectedBeforeTheBodyArrives() throws IOException {
    try (RawClient client = start(HttpLimits.DEFAULT)) {
      client.send(
          "POST /echo?a=1 HTTP/1.1\r\nHost: a\r\n" + SECRET + "Content-Length: 100000\r\n\r\n");
      RawClient.Reply reply = client.reply();
      assertThat(reply.status()).isEqualTo(403);
      assertThat(reply.text()).isEqualTo("refused\n");
    }
    try (RawClient client = client()) {
      RawClient.Reply reply = client.send("GET /nodes HTTP/1.1\r\nHost: a\r\n\r\n").reply();
      assertThat(reply.status()).isEqualTo(401);
      assertThat(reply.headers()).containsEntry("www-authenticate", "Basic realm=\"raft-tsdb\"");
    }
    try (RawClient client = client()) {
      RawClient.Reply reply = client.send("GET /prometheus/nodes HTTP/1.1\r\n\r\n").reply();
      assertThat(reply.status()).as("by another name of the path").isEqualTo(401);
    }
  }

  @Test
  void aNodeIsKnownByItsCertificate() throws IOException {
    try (RawClient _ = start(HttpLimits.DEFAULT);
        RawClient client = node()) {
      for (int i = 0; i < 2; i++) {
        String request = "GET /hello HTTP/1.1\r\nHost: a\r\n" + SECRET + "\r\n";
        assertThat(client.send(request).reply().text()).isEqualTo("hello\n");
      }
    }
  }

  /** It says that it is a node, too, and its authority has the same name. */
  @Test
  void aCertificateOfAnotherAuthorityEndsTheConnection() throws IOException {
    try (RawClient _ = start(HttpLimits.DEFAULT);
        RawClient client =
            new RawClient(
                stranger
                    .getSocketFactory()
                    .createSocket("127.0.0.1", server().address().getPort()))) {
      assertThatThrownBy(() -> client.send("GET /hello HTTP/1.1\r\nHost: a\r\n\r\n").reply())
          .isInstanceOf(IOException.class);
    }
  }

  /** Go's clients, browsers and OkHttp offer both, and gRPC's libraries only HTTP/2. */
  @ParameterizedTest
  @CsvSource({"h2 http/1.1, http/1.1", "grpc-exp h2, h2", "http/1.0, ''"})
  void onlyAClientWithoutHttp1GetsHttp2(String offered, String chosen) throws IOException {
    try (RawClient _ = start(HttpLimits.DEFAULT);
        SSLSocket socket =
            GrpcClient.handshake(user, server().address().getPort(), offered.split(" "))) {
      assertThat(socket.getApplicationProtocol()).isEqualTo(chosen);
    }
  }

  @Test
  void withoutTlsOnlyProbesAreAnswered() throws IOException {
    try (RawClient _ = start(HttpLimits.DEFAULT);
        RawClient probe = new RawClient(super.connect(server().address()));
        RawClient client = new RawClient(super.connect(server().address()))) {
      assertThat(probe.send("GET /-/healthy HTTP/1.1\r\n\r\n").reply().text())
          .isEqualTo("healthy\n");
      RawClient.Reply reply = client.send("GET /nodes HTTP/1.1\r\n\r\n").reply();
      assertThat(reply.status()).isEqualTo(400);
      assertThat(reply.text()).contains("expected HTTPS");
      assertThat(client.isClosed()).isTrue();
    }
  }
}
