package io.rafttsdb.node.peer;

import static io.rafttsdb.node.http.HttpStatus.OK;

import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.rafttsdb.node.http.HttpReply;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;

/**
 * The replies to several requests that a peer has sent as one. The body has for each its status,
 * content type, headers and body, as {@link DataOutputStream} writes them.
 */
public final class JoinedReplies {

  private JoinedReplies() {}

  /** The bodies must not be streamed. */
  public static HttpReply join(List<HttpReply> replies) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      for (HttpReply reply : replies) {
        out.writeShort(reply.status());
        out.writeUTF(reply.contentType());
        out.writeByte(reply.headers().size());
        for (Map.Entry<String, String> header : reply.headers().entrySet()) {
          out.writeUTF(header.getKey());
          out.writeUTF(header.getValue());
        }
        byte[] body = ((HttpReply.Bytes) reply.body()).bytes();
        out.writeInt(body.length);
        out.write(body);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return HttpReply.of(OK, HttpReply.BINARY, bytes.toByteArray());
  }

  /** A refusal of the whole request is the reply to each of its parts. */
  public static List<PeerReply> split(PeerReply joined, int count) throws IOException {
    if (joined.status() / 100 != 2) {
      return Collections.nCopies(count, joined);
    }
    DataInputStream in = new DataInputStream(new ByteArrayInputStream(joined.body()));
    List<PeerReply> replies = new ArrayList<>();
    while (replies.size() < count) {
      int status = in.readUnsignedShort();
      HttpHeaders headers =
          new DefaultHttpHeaders().set(HttpHeaderNames.CONTENT_TYPE, in.readUTF());
      for (int left = in.readUnsignedByte(); left > 0; left--) {
        headers.set(in.readUTF(), in.readUTF());
      }
      int length = in.readInt();
      if (length < 0 || length > in.available()) {
        throw new EOFException("the response is truncated");
      }
      replies.add(new PeerReply(status, headers, in.readNBytes(length)));
    }
    return replies;
  }
}
