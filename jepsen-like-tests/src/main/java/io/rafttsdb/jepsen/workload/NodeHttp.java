package io.rafttsdb.jepsen.workload;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.rafttsdb.jepsen.NodeProcess;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;

/** Plain HTTP access to one node, without the client library: requests are never retried. */
public record NodeHttp(String name, URI address, HttpClient client) {

  /** A response. {@code token} is the consistency token for later reads, or empty. */
  public record Answer(int status, String body, String token) {
    public boolean isOk() {
      return status / 100 == 2;
    }

    Config json() {
      return ConfigFactory.parseString(body);
    }
  }

  static NodeHttp of(NodeProcess node, HttpClient client) {
    return new NodeHttp(node.name(), node.http(), client);
  }

  /** Sends a GET request. The token may be empty. */
  public Answer get(String path, String token, Duration deadline)
      throws IOException, InterruptedException {
    HttpRequest.Builder request = HttpRequest.newBuilder(address.resolve(path)).timeout(deadline);
    if (!token.isEmpty()) {
      request.header(WriteCall.TOKEN, token);
    }
    return send(request.build());
  }

  /** Sends a POST request without a body. */
  public Answer post(String path, Duration deadline) throws IOException, InterruptedException {
    return send(
        HttpRequest.newBuilder(address.resolve(path))
            .timeout(deadline)
            .POST(BodyPublishers.noBody())
            .build());
  }

  private Answer send(HttpRequest request) throws IOException, InterruptedException {
    HttpResponse<String> answer = client.send(request, BodyHandlers.ofString());
    String token = answer.headers().firstValue(WriteCall.TOKEN).orElse("");
    return new Answer(answer.statusCode(), answer.body(), token);
  }

  WriteCall write() {
    return WriteCall.once(client, address);
  }

  /** URL-encodes a parameter value. */
  public static String encoded(String text) {
    return URLEncoder.encode(text, UTF_8);
  }
}
