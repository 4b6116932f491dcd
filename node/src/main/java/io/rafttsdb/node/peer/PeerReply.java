package io.rafttsdb.node.peer;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.rafttsdb.node.http.HttpReply;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Another node's complete reply to a {@link PeerRequest}. */
public final class PeerReply {

  private final int status;
  private final HttpHeaders headers;
  private final byte[] body;

  PeerReply(int status, HttpHeaders headers, byte[] body) {
    this.status = status;
    this.headers = headers;
    this.body = body;
  }

  public int status() {
    return status;
  }

  /** The name is case-insensitive. Null if the header is missing. */
  public @Nullable String header(String name) {
    return headers.get(name);
  }

  /** The value of a header that holds a count; 0 if it is missing. */
  public long count(String name) {
    String value = header(name);
    return value == null ? 0 : Long.parseLong(value);
  }

  public byte[] body() {
    return body;
  }

  public String text() {
    return new String(body, UTF_8).strip();
  }

  /** This reply as one for a client: the status, type and body, and only the named headers. */
  public HttpReply relayed(List<String> names) {
    Map<String, String> kept = new HashMap<>();
    for (String name : names) {
      String value = header(name);
      if (value != null) {
        kept.put(name, value);
      }
    }
    String type = status == 204 ? "" : headers.get(HttpHeaderNames.CONTENT_TYPE, HttpReply.TEXT);
    return new HttpReply(status, type, kept, new HttpReply.Bytes(body));
  }
}
