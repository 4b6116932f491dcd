package io.rafttsdb.node.http;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpVersion;
import io.rafttsdb.node.http.AccessCheck.Refusal;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The request of a unary gRPC call, which is a POST with one message as its body. A prefix says
 * whether the message is compressed (one byte), and how long it is (four, big-endian). This reads
 * the prefix and checks the length, so that the message can be received like any other body.
 */
final class GrpcCall {

  static final String CONTENT_TYPE = "application/grpc";
  static final int PREFIX_BYTES = 5;

  private final HttpHeaders headers;
  private int prefixLength;
  private long prefix;
  private long receivedLength; // of the message

  GrpcCall(HttpHeaders headers) {
    this.headers = headers;
  }

  /** HTTP/1.0 has no trailers, in which the status is sent. */
  static boolean matches(HttpRequest head) {
    String type = head.headers().get(HttpHeaderNames.CONTENT_TYPE, "");
    int end = CONTENT_TYPE.length();
    return type.regionMatches(true, 0, CONTENT_TYPE, 0, end)
        && (type.length() == end || type.charAt(end) == '+' || type.charAt(end) == ';')
        && head.method().equals(HttpMethod.POST)
        && !head.protocolVersion().equals(HttpVersion.HTTP_1_0);
  }

  /** Calls must go to one of the {@code methods}, and no other POST may. Null if that holds. */
  static @Nullable Refusal refusal(HttpRequest head, List<String> methods) {
    String path = Connection.path(head);
    if (!matches(head)) {
      return methods.contains(path) && head.method().equals(HttpMethod.POST)
          ? new Refusal(415, "this path is a gRPC method: expected Content-Type " + CONTENT_TYPE)
          : null;
    }
    if (!methods.contains(path)) {
      return new Refusal(
          404, "the only gRPC method here is " + String.join(", ", methods) + ", not " + path);
    }
    String type = head.headers().get(HttpHeaderNames.CONTENT_TYPE).toLowerCase(Locale.ROOT);
    return type.startsWith(CONTENT_TYPE + "+") && !type.startsWith(CONTENT_TYPE + "+proto")
        ? new Refusal(415, "expected a gRPC message in protobuf, got " + Caller.claim(type))
        : null;
  }

  /** As sent, perhaps compressed; -1 until the prefix is complete. */
  long messageLength() {
    return prefixLength < PREFIX_BYTES ? -1 : prefix & 0xffff_ffffL;
  }

  /**
   * Reads what the next bytes of the body have of the prefix, and leaves those of the message.
   * After the prefix, the header Content-Encoding says how the message is compressed.
   */
  @Nullable Refusal take(ByteBuf bytes) {
    while (prefixLength < PREFIX_BYTES && bytes.isReadable()) {
      prefix = prefix << Byte.SIZE | bytes.readUnsignedByte();
      Refusal refusal = ++prefixLength == PREFIX_BYTES ? noteCompression() : null;
      if (refusal != null) {
        return refusal;
      }
    }
    receivedLength += bytes.readableBytes();
    return receivedLength > Math.max(0, messageLength())
        ? new Refusal(
            400, "expected one gRPC message of " + messageLength() + " bytes, but more follows")
        : null;
  }

  /** After the body's last byte. Null if the message is complete. */
  @Nullable Refusal end() {
    if (prefixLength < PREFIX_BYTES) {
      return truncated("its prefix", PREFIX_BYTES, prefixLength);
    }
    return receivedLength < messageLength()
        ? truncated("it", messageLength(), receivedLength)
        : null;
  }

  private @Nullable Refusal noteCompression() {
    long flag = prefix >>> Integer.SIZE;
    String encoding = headers.get("grpc-encoding", "identity");
    headers.remove(HttpHeaderNames.CONTENT_ENCODING);
    if (flag == 0) {
      return null; // each message may go without the call's compression
    }
    if (flag != 1) {
      return new Refusal(400, "expected a gRPC message, whose first byte is 0 or 1, got " + flag);
    }
    if (encoding.equalsIgnoreCase("identity")) {
      return new Refusal(
          400, "the gRPC message is marked as compressed, but no grpc-encoding says how");
    }
    if (!encoding.equalsIgnoreCase("gzip")) {
      return new Refusal(415, "expected grpc-encoding gzip or none, got " + Caller.claim(encoding));
    }
    headers.set(HttpHeaderNames.CONTENT_ENCODING, "gzip");
    return null;
  }

  private static Refusal truncated(String what, long expected, long found) {
    return new Refusal(
        400,
        "the gRPC message is truncated: "
            + what
            + " should have "
            + expected
            + " bytes, got "
            + found);
  }
}
