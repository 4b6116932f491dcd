package io.rafttsdb.node.text;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.LongConsumer;

/** Reports the size of each read. */
public final class CountedInput extends FilterInputStream {

  private final LongConsumer onRead;

  public CountedInput(InputStream in, LongConsumer onRead) {
    super(in);
    this.onRead = onRead;
  }

  @Override
  public int read() throws IOException {
    int read = super.read();
    onRead.accept(read < 0 ? 0 : 1);
    return read;
  }

  @Override
  public int read(byte[] bytes, int offset, int length) throws IOException {
    int read = super.read(bytes, offset, length);
    onRead.accept(Math.max(0, read));
    return read;
  }
}
