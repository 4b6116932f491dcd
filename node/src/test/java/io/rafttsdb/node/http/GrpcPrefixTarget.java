package io.rafttsdb.node.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaders;
import io.rafttsdb.fuzz.FuzzTarget;
import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.List;

/** The body of a gRPC call, in pieces of several sizes. */
public final class GrpcPrefixTarget implements FuzzTarget {

  @Override
  public boolean run(byte[] input) {
    byte[] message =
        Arrays.copyOfRange(input, Math.min(GrpcCall.PREFIX_BYTES, input.length), input.length);
    boolean isCompressed = Arrays.equals(input, GrpcClient.framedAsCompressed(message));
    boolean isValid = isCompressed || Arrays.equals(input, GrpcClient.framed(message));
    for (int pieceBytes : List.of(1, 3, GrpcCall.PREFIX_BYTES, 7, input.length)) {
      HttpHeaders headers = new DefaultHttpHeaders().set("grpc-encoding", "gzip");
      ByteArrayOutputStream passed = new ByteArrayOutputStream();
      assertThat(accepts(new GrpcCall(headers), input, pieceBytes, passed)).isEqualTo(isValid);
      if (isValid) {
        assertThat(passed.toByteArray()).isEqualTo(message);
        assertThat(headers.contains("content-encoding")).isEqualTo(isCompressed);
      }
    }
    return isValid;
  }

  private static boolean accepts(
      GrpcCall call, byte[] input, int pieceBytes, ByteArrayOutputStream passed) {
    ByteBuf rest = Unpooled.wrappedBuffer(input);
    do {
      ByteBuf piece = rest.readSlice(Math.min(pieceBytes, rest.readableBytes()));
      if (call.take(piece) != null) {
        return false;
      }
      passed.writeBytes(ByteBufUtil.getBytes(piece));
    } while (rest.isReadable());
    return call.end() == null;
  }

  @Override
  public List<byte[]> seeds() {
    return List.of(
        GrpcClient.framed(new byte[0]),
        GrpcClient.framed(new byte[300]),
        GrpcClient.framedAsCompressed(GrpcClient.gzip(new byte[9])));
  }
}
