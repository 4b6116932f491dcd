package io.rafttsdb.raft.ratis;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;

/**
 * A gRPC message as {@link DataOutputStream} writes it. Bytes after its end are ignored, so a later
 * release can add some.
 */
record DataCodec<T>(Encoder<T> encoder, Decoder<T> decoder)
    implements MethodDescriptor.Marshaller<T> {
  interface Encoder<T> {
    void write(T message, DataOutputStream out) throws IOException;
  }

  interface Decoder<T> {
    T read(DataInputStream in) throws IOException;
  }

  @Override
  public InputStream stream(T message) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try {
      encoder.write(message, new DataOutputStream(bytes));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return new ByteArrayInputStream(bytes.toByteArray());
  }

  @Override
  public T parse(InputStream bytes) {
    try {
      return decoder.read(new DataInputStream(bytes));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
