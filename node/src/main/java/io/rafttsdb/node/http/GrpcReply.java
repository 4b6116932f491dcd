package io.rafttsdb.node.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import java.util.HexFormat;

/**
 * Turns a reply into that of a gRPC call. Its HTTP status is always 200. The call's own status
 * follows the message in a trailer, or is among the headers of an error, which has no message.
 */
final class GrpcReply {

  private static final String STATUS = "grpc-status";

  /** Clients take 8 KiB of headers, and a character can take nine bytes there. */
  private static final int TEXT_CHARS_MAX = 800;

  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  private static final int OK = 0;
  private static final int INVALID_ARGUMENT = 3;
  private static final int PERMISSION_DENIED = 7;
  private static final int UNIMPLEMENTED = 12;
  private static final int INTERNAL = 13;
  private static final int UNAVAILABLE = 14;
  private static final int UNAUTHENTICATED = 16;

  private GrpcReply() {}

  static FullHttpResponse of(HttpReply reply) {
    FullHttpResponse response;
    if (reply.status() == 200) {
      byte[] message = ((HttpReply.Bytes) reply.body()).bytes();
      ByteBuf body = Unpooled.buffer(GrpcCall.PREFIX_BYTES + message.length);
      response = response(body.writeByte(0).writeInt(message.length).writeBytes(message));
      HttpUtil.setTransferEncodingChunked(response, true); // HTTP/1.1 has trailers only then
      response.trailingHeaders().setInt(STATUS, OK);
    } else {
      response = response(Unpooled.EMPTY_BUFFER);
      HttpUtil.setContentLength(response, 0);
      response.headers().setInt(STATUS, code(reply.status()));
      response.headers().set("grpc-message", percentEncoded(reply.bodyText()));
    }
    reply.headers().forEach(response.headers()::set);
    response.headers().set(HttpHeaderNames.CONTENT_TYPE, GrpcCall.CONTENT_TYPE);
    response.headers().set("grpc-accept-encoding", "gzip");
    return response;
  }

  private static FullHttpResponse response(ByteBuf body) {
    return new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK, body);
  }

  /** 413 is not RESOURCE_EXHAUSTED, after which some senders repeat the same message. */
  private static int code(int status) {
    return switch (status) {
      case 401 -> UNAUTHENTICATED;
      case 403 -> PERMISSION_DENIED;
      case 404, 415 -> UNIMPLEMENTED;
      case 500 -> INTERNAL;
      default -> status > 500 ? UNAVAILABLE : INVALID_ARGUMENT;
    };
  }

  private static String percentEncoded(String text) {
    StringBuilder encoded = new StringBuilder();
    for (byte each : Caller.shortened(text, TEXT_CHARS_MAX).getBytes(UTF_8)) {
      if (each >= ' ' && each <= '~' && each != '%') {
        encoded.append((char) each);
      } else {
        HEX.toHexDigits(encoded.append('%'), each);
      }
    }
    return encoded.toString();
  }
}
