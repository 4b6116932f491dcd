package io.rafttsdb.node.peer;

import static io.rafttsdb.node.http.HttpStatus.OK;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.text.JsonRecords;
import java.io.IOException;
import java.util.function.Function;

/**
 * How the answer of a {@link PeerRoute} travels, in a reply with status 200.
 *
 * @param streamedBytesMax the limit of an answer that is {@linkplain PeerTransport#stream
 *     streamed}; 0 for one within the limit of {@link PeerTransport#call}
 */
public record AnswerFormat<A>(
    Function<A, HttpReply> writer, Reader<A> reader, int streamedBytesMax) {

  public static final AnswerFormat<String> TEXT =
      new AnswerFormat<>(
          text -> HttpReply.text(OK, text), body -> new String(body, UTF_8).strip(), 0);

  public static final AnswerFormat<byte[]> BYTES =
      new AnswerFormat<>(bytes -> HttpReply.of(OK, HttpReply.BINARY, bytes), body -> body, 0);

  @FunctionalInterface
  public interface Reader<A> {
    A read(byte[] body) throws IOException;
  }

  public static <A> AnswerFormat<A> json(Class<A> type) {
    return new AnswerFormat<>(
        answer -> HttpReply.of(OK, HttpReply.JSON, JsonRecords.toBytes(answer)),
        body -> JsonRecords.read(body, type),
        0);
  }

  public AnswerFormat<A> streamed(int bytesMax) {
    return new AnswerFormat<>(writer, reader, bytesMax);
  }
}
