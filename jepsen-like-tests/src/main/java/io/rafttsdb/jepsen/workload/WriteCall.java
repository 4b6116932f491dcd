package io.rafttsdb.jepsen.workload;

import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.jepsen.history.History.Operation.Outcome;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;

/** Sends a write and classifies its outcome. */
@FunctionalInterface
interface WriteCall {

  /**
   * The result of a write.
   *
   * @param token makes the write visible to a later read; may be empty
   */
  record Written(Outcome outcome, String note, String token) {

    /** Whether a node refused the write permanently, in which case senders drop it. */
    boolean isRefused() {
      return note.startsWith("400 ");
    }
  }

  Written write(RemoteWriteRequest request, Duration deadline) throws InterruptedException;

  /** The header that carries the consistency token. */
  String TOKEN = "X-Raft-Tsdb-Token";

  /** Writes through the client library, which tries one node after another until the deadline. */
  static WriteCall of(RaftTsdbClient client) {
    return (request, deadline) ->
        switch (client.write(request, deadline)) {
          case WriteOutcome.Acknowledged() -> new Written(Outcome.OK, "", "");
          case WriteOutcome.Refused(int status, String text) ->
              new Written(Outcome.FAIL, status + " " + text, "");
          case WriteOutcome.Unknown(String error) -> new Written(Outcome.INFO, error, "");
        };
  }

  /** Sends one request to one node, without retries. */
  static WriteCall once(HttpClient http, URI node) {
    return (request, deadline) -> {
      HttpRequest call =
          HttpRequest.newBuilder(node.resolve("/api/v1/write"))
              .timeout(deadline)
              .header("Content-Type", RemoteWriteRequest.CONTENT_TYPE)
              .header("Content-Encoding", RemoteWriteRequest.CONTENT_ENCODING)
              .POST(BodyPublishers.ofByteArray(request.body()))
              .build();
      try {
        HttpResponse<String> answer = http.send(call, BodyHandlers.ofString());
        String note = answer.statusCode() + " " + answer.body().strip();
        return switch (answer.statusCode()) {
          case 204 -> new Written(Outcome.OK, "", answer.headers().firstValue(TOKEN).orElse(""));
          case 400 -> new Written(Outcome.FAIL, note, "");
          default -> new Written(Outcome.INFO, note, "");
        };
      } catch (ConnectException | HttpConnectTimeoutException e) {
        return new Written(Outcome.FAIL, "not sent: " + e, "");
      } catch (IOException e) {
        return new Written(Outcome.INFO, e.toString(), "");
      }
    };
  }
}
