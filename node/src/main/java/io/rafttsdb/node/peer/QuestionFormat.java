package io.rafttsdb.node.peer;

import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.text.JsonRecords;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * How the question of a {@link PeerRoute} travels.
 *
 * @param writer adds the question to the route's message
 * @param reader throws IllegalArgumentException with the text of a 400 if the request is invalid
 */
public record QuestionFormat<Q>(
    BiFunction<PeerMessage, Q, PeerMessage> writer, Function<HttpRequest, Q> reader) {

  /** The body, which the handler validates. */
  public static final QuestionFormat<byte[]> BYTES =
      new QuestionFormat<>(PeerMessage::withBody, HttpRequest::body);

  /** Query parameters, which the handler validates, as it does for the API's clients. */
  public static final QuestionFormat<Map<String, String>> PARAMETERS =
      new QuestionFormat<>(PeerMessage::with, QuestionFormat::firstValues);

  /** Far more than a message with all members, or with all remembered starts, takes. */
  private static final int JSON_BYTES_MAX = 64 << 10;

  /** A record in the body. The text of a 400 begins with {@code complaint}. */
  public static <Q extends Record> QuestionFormat<Q> json(Class<Q> type, String complaint) {
    return json(type, complaint, JSON_BYTES_MAX);
  }

  public static <Q extends Record> QuestionFormat<Q> json(
      Class<Q> type, String complaint, int bytesMax) {
    return new QuestionFormat<>(
        (message, question) -> message.withBody(JsonRecords.toBytes(question)),
        request -> {
          try {
            int length = request.body().length;
            if (length > bytesMax) {
              throw new IOException("expected at most " + bytesMax + " bytes, got " + length);
            }
            return JsonRecords.read(request.body(), type);
          } catch (IOException e) {
            throw new IllegalArgumentException(complaint + ": " + e.getMessage(), e);
          }
        });
  }

  private static Map<String, String> firstValues(HttpRequest request) {
    Map<String, String> parameters = new HashMap<>();
    request.parameters().forEach((name, values) -> parameters.put(name, values.getFirst()));
    return parameters;
  }
}
