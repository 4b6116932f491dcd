package io.rafttsdb.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.rafttsdb.node.NodesInProcess;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import javax.net.ssl.SSLContext;

/**
 * Sends each request under a prefix to the next node, and refuses large ones. It ends TLS, so a
 * command that went round it would fail.
 */
final class RoundRobinProxy implements AutoCloseable {

  private static final String PREFIX = "/metrics/tsdb";
  private static final int BODY_BYTES_MAX = 64 << 10;

  final AtomicInteger tooLarge = new AtomicInteger();
  private final AtomicInteger turn = new AtomicInteger();
  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final HttpsServer server;

  RoundRobinProxy(NodesInProcess nodes, int count, SSLContext tls) throws IOException {
    server = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setHttpsConfigurator(new HttpsConfigurator(tls));
    server.setExecutor(Thread::startVirtualThread);
    server.createContext(
        PREFIX + "/",
        exchange ->
            pass(
                exchange,
                nodes.uri(
                    turn.getAndIncrement() % count,
                    exchange.getRequestURI().toString().substring(PREFIX.length()))));
    server.start();
  }

  String url() {
    return "https://127.0.0.1:" + server.getAddress().getPort() + PREFIX;
  }

  private void pass(HttpExchange exchange, URI target) throws IOException {
    byte[] body = exchange.getRequestBody().readAllBytes();
    if (body.length > BODY_BYTES_MAX) {
      tooLarge.incrementAndGet();
      answer(exchange, 413, "<html>too large</html>".getBytes(UTF_8));
      return;
    }
    HttpRequest.Builder request =
        HttpRequest.newBuilder(target)
            .method(exchange.getRequestMethod(), HttpRequest.BodyPublishers.ofByteArray(body));
    copy(exchange.getRequestHeaders(), request::header);
    HttpResponse<byte[]> reply =
        client.sendAsync(request.build(), HttpResponse.BodyHandlers.ofByteArray()).join();
    copy(reply.headers().map(), exchange.getResponseHeaders()::add);
    answer(exchange, reply.statusCode(), reply.body());
  }

  private static void copy(Map<String, List<String>> headers, BiConsumer<String, String> to) {
    headers.forEach((name, values) -> {
      if (name.matches("(?i)content-(type|encoding)|accept.*|x-.*")) {
        to.accept(name, values.getFirst());
      }
    });
  }

  private static void answer(HttpExchange exchange, int status, byte[] body) throws IOException {
    try (exchange) {
      exchange.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
      if (body.length > 0) {
        exchange.getResponseBody().write(body);
      }
    }
  }

  @Override
  public void close() {
    server.stop(0);
    client.shutdownNow();
  }
}
