package io.rafttsdb.node.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.node.shard.LeaderProxy.LeaderChanged;
import io.rafttsdb.raft.Member;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class LeaderProxyTest {

  private static final Member ASKED = new Member("a", "1", "127.0.0.1:1", "127.0.0.1:2");
  private static final Member OTHER = new Member("b", "1", "127.0.0.1:3", "127.0.0.1:4");

  private final AtomicReference<@Nullable Member> leader = new AtomicReference<>(ASKED);

  /** As one that stands still: the kernel takes connections and requests for it. */
  @Test
  void aHungRequestIsAbandonedWhenANewLeaderIsElected() throws Exception {
    List<Integer> asked = new ArrayList<>();
    try (HttpClient http = HttpClient.newHttpClient();
        ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Thread voters =
          Thread.ofVirtual()
              .start(() -> {
                try (Socket connection = silent.accept()) {
                  asked.add(connection.getInputStream().read());
                  leader.set(null); // nobody, while the others vote
                  leader.set(OTHER);
                  while (connection.getInputStream().read() >= 0) {} // until it is left
                } catch (java.io.IOException e) {
                  asked.add(-1); // reset: left too
                }
              });
      HttpRequest request =
          HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + silent.getLocalPort())).build();
      assertThatThrownBy(() ->
              LeaderProxy.awaitAnswer(
                  leader::get, ASKED, () -> http.send(request, BodyHandlers.ofString())))
          .isInstanceOf(LeaderChanged.class)
          .hasMessage(
              "a had not answered when b became the leader; the request may or may not have been applied");
      voters.join();
      assertThat(asked).startsWith((int) 'G');
    }
  }

  @Test
  void aResponseIsUsedEvenIfTheLeaderChanged() throws Exception {
    leader.set(null);
    assertThat(LeaderProxy.awaitAnswer(leader::get, ASKED, () -> "done")).isEqualTo("done");
    assertThatThrownBy(() ->
            LeaderProxy.awaitAnswer(
                leader::get,
                ASKED,
                () -> {
                  throw new java.net.ConnectException("refused");
                }))
        .isInstanceOf(java.net.ConnectException.class);
  }
}
