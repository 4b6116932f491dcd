package io.rafttsdb.cli;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Stands before an S3 server, cuts its listings into short pages, and lets a test act before each
 * request.
 */
final class FaultyS3 implements AutoCloseable {

  static final int PASS = 0;

  @FunctionalInterface
  interface Fault {
    /** Returns the status to answer with, or {@link #PASS}. */
    int before(String request) throws Exception;
  }

  volatile Fault fault = _ -> PASS;
  final List<String> passed = new CopyOnWriteArrayList<>();
  private final HttpServer server;
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  FaultyS3(URI real) throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            answer(exchange, real);
          } catch (Exception e) {
            throw new IOException(e);
          }
        });
    server.start();
  }

  URI endpoint() {
    return URI.create("http://127.0.0.1:" + server.getAddress().getPort());
  }

  private void answer(HttpExchange exchange, URI real) throws Exception {
    byte[] body = exchange.getRequestBody().readAllBytes();
    String target =
        exchange.getRequestURI().toString().replace("list-type=2", "list-type=2&max-keys=4");
    String line = exchange.getRequestMethod() + " " + target;
    exchange
        .getResponseHeaders()
        .set("Connection", "close"); // spares each answer the delay of Nagle's algorithm
    int status = fault.before(line);
    if (status != PASS) {
      exchange.sendResponseHeaders(status, -1);
      return;
    }
    HttpRequest.Builder request =
        HttpRequest.newBuilder(real.resolve(target))
            .method(exchange.getRequestMethod(), BodyPublishers.ofByteArray(body));
    exchange
        .getRequestHeaders()
        .getOrDefault("Range", List.of())
        .forEach(range -> request.header("Range", range));
    HttpResponse<byte[]> answer = http.send(request.build(), BodyHandlers.ofByteArray());
    passed.add(line);
    answer
        .headers()
        .firstValue("ETag")
        .ifPresent(tag -> exchange.getResponseHeaders().set("ETag", tag));
    exchange.sendResponseHeaders(
        answer.statusCode(), answer.body().length == 0 ? -1 : answer.body().length);
    if (answer.body().length > 0) {
      exchange.getResponseBody().write(answer.body());
    }
  }

  @Override
  public void close() {
    server.stop(0);
    http.close();
  }
}
