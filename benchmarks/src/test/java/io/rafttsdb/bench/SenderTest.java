package io.rafttsdb.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.api.Test;

final class SenderTest {
  private static final int DROP = 0;

  @Test
  void aWriteIsRetriedAfterADroppedConnectionAndAfterA503() throws Exception {
    assertThat(retries(100, DROP, 503, 204)).isEqualTo(2);
  }

  @Test
  void aWriteIsRetriedIfItsConnectionIsDroppedWhileItIsSent() throws Exception {
    assertThat(retries(16 << 20, DROP, 204)).isEqualTo(1);
  }

  @Test
  void aRejectedWriteEndsTheRun() {
    assertThatThrownBy(() -> retries(100, 400)).hasMessageContaining("HTTP status 400");
  }

  private static int retries(int bytes, Integer... statuses)
      throws IOException, InterruptedException {
    Iterator<Integer> answers = List.of(statuses).iterator();
    HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            int status = answers.next();
            if (status != DROP) {
              exchange.getRequestBody().readAllBytes();
              exchange.sendResponseHeaders(status, -1);
            }
          }
        });
    server.start();
    URI url = URI.create("http://127.0.0.1:" + server.getAddress().getPort() + "/write");
    try (Sender sender = new Sender(List.of(url))) {
      return sender.write(new byte[bytes]);
    } finally {
      server.stop(0);
    }
  }
}
