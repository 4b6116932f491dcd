package io.rafttsdb.node;

import static io.rafttsdb.node.NodesInProcess.LIMIT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.node.config.NodeConfig.SecurityFiles;
import io.rafttsdb.node.security.NodeAuthority;
import io.rafttsdb.node.security.NodeSecurity;
import io.rafttsdb.node.security.TestAuthority;
import io.rafttsdb.node.security.User;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.grpc.GrpcUtil;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A change of the CA locks an old key out, and not the nodes, which also connected with old keys.
 */
@Slow
final class AuthorityChangeTest {

  private static final int NODES = 3;

  @TempDir private Path directory;

  @Test
  void theOldKeyLosesItsOpenConnectionsAndItsSessions() throws Exception {
    TestAuthority files = TestAuthority.in(directory.resolve("certificates"));
    String admin = files.add("admin", User.Role.ADMIN);
    SecurityFiles ofRetired = files.certify("retired");
    certifyNodes(files);
    NodeAuthority authority = NodeAuthority.in(directory.resolve("certificates"));
    authority.replace();
    NodeSecurity retired = new NodeSecurity(ofRetired, List::of, () -> false);
    String security = TestAuthority.configuration(ofRetired).replace("retired.", "NODE.");
    try (NodesInProcess nodes =
            new NodesInProcess(directory, NODES, security, files.client(), admin);
        HttpClient open = HttpClient.newBuilder().sslContext(retired.ofClient()).build()) {
      nodes.startAll();
      writeAndRead(nodes, "before");
      HttpRequest status = HttpRequest.newBuilder(nodes.uri(0, "/api/v1/cluster/status")).build();
      ManagedChannel raft =
          NettyChannelBuilder.forTarget(nodes.raftOf(0))
              .sslContext(
                  GrpcUtil.buildSslContextForClient(
                      new GrpcTlsConfig(retired.ofRaft().key(), retired.ofRaft().trust(), true)))
              .build();
      try {
        assertThatThrownBy(() -> askForAVote(raft)).hasMessageContaining("replica is not running");
        certifyNodes(files);
        awaitReload(nodes);
        Map<String, SSLContext> sessions =
            Map.of("TLSv1.2", retired.ofClient(), "TLSv1.3", retired.ofClient());
        sessions.forEach((version, context) ->
            assertThat(askAnew(nodes, context, version)).as(version).contains("200 OK"));
        assertThat(open.send(status, BodyHandlers.ofString()).statusCode()).isEqualTo(200);

        authority.dropOld();
        awaitReload(nodes);

        assertThat(open.send(status, BodyHandlers.ofString()).body()).contains("no longer trusted");
        assertThatThrownBy(() -> askForAVote(raft)).hasMessageContaining("no longer trusted");
        sessions.forEach((version, context) ->
            assertThat(askAnew(nodes, context, version)).as(version).doesNotContain("200 OK"));
        writeAndRead(nodes, "after");
      } finally {
        raft.shutdownNow();
      }
    }
  }

  private static void certifyNodes(TestAuthority files) throws Exception {
    for (int node = 0; node < NODES; node++) {
      files.certify("n" + node);
    }
  }

  private static void awaitReload(NodesInProcess nodes) {
    IntStream.range(0, NODES)
        .forEach(node ->
            await()
                .atMost(LIMIT)
                .untilAsserted(() ->
                    assertThat(nodes.get(node, "/api/v1/cluster/status").body())
                        .contains("\"reloading\" : false", "\"problems\" : [ ]")));
  }

  private static void writeAndRead(NodesInProcess nodes, String name) throws Exception {
    for (int node = 0; node < NODES; node++) {
      assertThat(nodes.write(node, name + node, System.currentTimeMillis() - 1000, 42, LIMIT))
          .isInstanceOf(WriteOutcome.Acknowledged.class);
      assertThat(nodes.get(node, "/api/v1/query?query=" + name + node).body()).contains("\"42\"");
    }
  }

  private static void askForAVote(ManagedChannel raft) {
    RequestVoteRequestProto.Builder request = RequestVoteRequestProto.newBuilder();
    request
        .getServerRequestBuilder()
        .getRaftGroupIdBuilder()
        .setId(RaftGroupId.valueOf(new UUID(1, 2)).toByteString());
    var _ = RaftServerProtocolServiceGrpc.newBlockingStub(raft).requestVote(request.build());
  }

  /** On a new connection, which resumes the context's session if the node lets it. */
  private static String askAnew(NodesInProcess nodes, SSLContext context, String version) {
    try (SSLSocket socket =
        (SSLSocket)
            context.getSocketFactory().createSocket("127.0.0.1", nodes.uri(0, "").getPort())) {
      socket.setEnabledProtocols(new String[] {version});
      socket.setSoTimeout((int) LIMIT.toMillis());
      socket.getOutputStream().write("GET /api/v1/cluster/status HTTP/1.0\r\n\r\n".getBytes(UTF_8));
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    } catch (IOException e) {
      return e.toString();
    }
  }
}
