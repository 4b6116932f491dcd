package io.rafttsdb.storage.file;

import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.function.LongConsumer;

/** A file read by system calls, which report disk errors, at a bounded rate. */
public record ChannelFile(Path path, FileChannel channel, long sizeBytes, LongConsumer beforeRead)
    implements ReadableFile, Closeable {

  /** Opens a file. {@code beforeRead} gets the size of each read in advance and may block. */
  public static ChannelFile open(Path path, LongConsumer beforeRead) throws IOException {
    FileChannel channel = FileChannel.open(path, StandardOpenOption.READ);
    try {
      return new ChannelFile(path, channel, channel.size(), beforeRead);
    } catch (IOException e) {
      channel.close();
      throw e;
    }
  }

  @Override
  public void read(long offset, byte[] target, int at, int length) throws IOException {
    checkRange(offset, length);
    beforeRead.accept(length);
    ByteBuffer buffer = ByteBuffer.wrap(target, at, length);
    long position = offset;
    while (buffer.hasRemaining()) {
      int count = channel.read(buffer, position);
      if (count < 0) {
        throw new EOFException(
            path
                + " was truncated while being read: expected "
                + sizeBytes
                + " bytes, found "
                + position);
      }
      position += count;
    }
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
