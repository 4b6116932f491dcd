package io.rafttsdb.cli.command;

import static java.net.HttpURLConnection.HTTP_ENTITY_TOO_LARGE;
import static java.net.HttpURLConnection.HTTP_GATEWAY_TIMEOUT;
import static java.net.HttpURLConnection.HTTP_OK;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.rafttsdb.node.text.JsonRecords;
import java.io.IOException;

/** What a node, or a proxy before it, has answered to a request. */
public final class Answer {

  private static final int HTTP_UNPROCESSABLE = 422;

  private final int status;
  private final byte[] body;

  Answer(int status, byte[] body) {
    this.status = status;
    this.body = body;
  }

  public int statusCode() {
    return status;
  }

  /** The body, whatever the status. */
  public String body() {
    return new String(body, UTF_8);
  }

  /** Returns the body if the status is 200, and otherwise throws with the status and the body. */
  public String text() throws IOException {
    if (status != HTTP_OK) {
      throw unexpected(status + ": " + readable());
    }
    return body();
  }

  /** Parses the {@link #text} as JSON. */
  public <T> T read(Class<T> report) throws IOException {
    return JsonRecords.read(text(), report);
  }

  /** Parses the field {@code data} of an answer in the envelope of Prometheus's API. */
  public <T> T data(Class<T> type) throws IOException {
    return JsonRecords.readData(bytes(), type);
  }

  /** Returns the body if the status is 200, and otherwise throws as {@link #require} does. */
  byte[] bytes() throws IOException {
    require(HTTP_OK);
    return body;
  }

  /**
   * Throws with the node's {@link #problem} unless the answer has this status.
   *
   * @throws Refused for 422
   * @throws TooLarge for 413
   * @throws Rejected for any other status from 400 to 499
   */
  public void require(int expected) throws IOException {
    if (status != expected) {
      String message = "says: " + problem();
      throw switch (status) {
        case HTTP_UNPROCESSABLE -> new Refused(message);
        case HTTP_ENTITY_TOO_LARGE -> new TooLarge(message);
        default -> unexpected(message);
      };
    }
  }

  IOException unexpected(String message) {
    return status / 100 == 4 ? new Rejected(status, message) : new IOException(message);
  }

  /** The body for a terminal. A page of HTML, which only a proxy sends, is replaced by advice. */
  public String readable() {
    String text = body().strip();
    if (!text.startsWith("<")) {
      return text;
    }
    return "a proxy or another web server answered "
        + status
        + switch (status) {
          case HTTP_ENTITY_TOO_LARGE -> ": raise its limit on the size of requests";
          case HTTP_GATEWAY_TIMEOUT -> ": raise its timeouts (docs/load-balancers.md)";
          default -> "";
        };
  }

  /** The error message, taken out of the envelope of Prometheus's API if it is in one. */
  public String problem() throws IOException {
    String problem = readable();
    return problem.startsWith("{")
        ? JsonRecords.read(problem, JsonNode.class).path("error").asText(problem)
        : problem;
  }
}
