package io.rafttsdb.node.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.text.JsonRecords;
import java.io.IOException;
import java.io.OutputStream;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A handler's reply.
 *
 * @param headers in addition to the content type, the length and those the server adds; must not be
 *     changed
 * @param afterwards releases what the reply holds; run once, after sending succeeds or fails. Null
 *     if it holds nothing
 */
public record HttpReply(
    int status,
    String contentType,
    Map<String, String> headers,
    Body body,
    @Nullable Runnable afterwards) {

  public static final String JSON = "application/json";
  public static final String TEXT = "text/plain; charset=utf-8";
  public static final String BINARY = "application/octet-stream";

  /** The consistency with which a read was answered. */
  public static final String CONSISTENCY_HEADER = "X-Raft-Tsdb-Consistency";

  public sealed interface Body {}

  /** A complete body; the bytes must not be changed afterwards. */
  @SuppressWarnings("ArrayRecordComponent") // handed through once, never compared
  public record Bytes(byte[] bytes) implements Body {}

  /** A body that is generated while it is sent, so that it is never fully in memory. */
  public record Streamed(BodyWriter writer) implements Body {}

  @FunctionalInterface
  public interface BodyWriter {

    /**
     * Writes the whole body. The stream is buffered, blocks while the client is slow, and is closed
     * by the server. An exception after the first {@link HttpServer#CHUNK_BYTES} bytes closes the
     * connection, because the status line is on its way by then; before that it is answered as 500,
     * or as {@link BodyFailure} says.
     */
    void writeTo(OutputStream out) throws IOException;
  }

  private static final byte[] NOTHING = new byte[0];

  public HttpReply(int status, String contentType, Map<String, String> headers, Body body) {
    this(status, contentType, Map.copyOf(headers), body, null);
  }

  public static HttpReply of(int status, String contentType, byte[] body) {
    return new HttpReply(status, contentType, Map.of(), new Bytes(body));
  }

  /** A plain-text reply; a missing final newline is added. */
  public static HttpReply text(int status, String text) {
    String lines = text.endsWith("\n") ? text : text + "\n";
    return of(status, TEXT, lines.getBytes(UTF_8));
  }

  /** A 503 that asks the client to retry after a second. */
  public static HttpReply unavailable(String reason) {
    return text(503, reason).withHeader("Retry-After", "1");
  }

  public static HttpReply json(Record report) {
    return of(200, JSON, JsonRecords.toBytes(report));
  }

  public static HttpReply noContent() {
    return of(204, "", NOTHING);
  }

  public static HttpReply streamed(int status, String contentType, BodyWriter writer) {
    return new HttpReply(status, contentType, Map.of(), new Streamed(writer));
  }

  /** The body without surrounding white space; empty if it is streamed. */
  public String bodyText() {
    return body instanceof Bytes(byte[] bytes) ? new String(bytes, UTF_8).strip() : "";
  }

  public HttpReply withHeader(String name, String value) {
    return withHeaders(Map.of(name, value));
  }

  public HttpReply withHeaders(Map<String, String> others) {
    if (headers.isEmpty()) {
      return new HttpReply(status, contentType, Map.copyOf(others), body, afterwards);
    }
    Map<String, String> more = new HashMap<>(headers);
    more.putAll(others);
    return new HttpReply(status, contentType, more, body, afterwards);
  }

  /**
   * Marks this reply as holding a resource that others wait for. A client that reads it too slowly
   * is disconnected.
   */
  public HttpReply holding(Runnable release) {
    return new HttpReply(status, contentType, headers, body, release);
  }

  /** A failure while writing a body, with the reply to send instead if nothing was sent yet. */
  public static final class BodyFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient HttpReply reply;

    public BodyFailure(HttpReply reply, Throwable cause) {
      super("writing the response body failed: " + cause.getMessage(), cause);
      this.reply = reply;
    }

    HttpReply reply() {
      return reply;
    }
  }
}
