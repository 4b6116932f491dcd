package io.rafttsdb.storage.file;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/**
 * Sequences of items in a temporary file: all are written first, then read any number of times. It
 * ends with its {@link Scratch} at the latest. Not thread-safe.
 */
public final class Spool<T> implements AutoCloseable {

  public static final Codec<Long> NUMBERS =
      new Codec<>(DiskOutput::putUvarint, FileScanner::uvarint);

  /** Small, since a sort reads many sequences side by side. */
  private static final int READ_BYTES = 2 << 10;

  public record Codec<T>(Encoder<T> encoder, Decoder<T> decoder) {}

  public interface Encoder<T> {
    void write(DiskOutput out, T item) throws IOException;
  }

  public interface Decoder<T> {
    T read(FileScanner in) throws IOException;
  }

  private final Scratch scratch;
  private final ScratchFile file;
  private final Codec<T> codec;
  private final List<Long> ends = new ArrayList<>();
  private @Nullable ReadableFile written;

  public Spool(Scratch scratch, Codec<T> codec) throws IOException {
    this.scratch = scratch;
    this.file = scratch.create();
    this.codec = codec;
  }

  public void add(T item) throws IOException {
    codec.encoder.write(file.out(), item);
  }

  public void endSequence() throws IOException {
    file.out().putChecksum();
    file.out().startChecksum();
    ends.add(file.out().position());
  }

  int sequences() {
    return ends.size();
  }

  /**
   * Read errors are thrown as {@link UncheckedIOException}, damage with the last item at the
   * latest.
   */
  public Iterator<T> read(int sequence) throws IOException {
    ReadableFile from = written == null ? file.written() : written;
    written = from;
    long start = sequence == 0 ? 0 : ends.get(sequence - 1);
    FileScanner in = new FileScanner(from, start, ends.get(sequence), READ_BYTES);
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        return in.remaining() > Integer.BYTES;
      }

      @Override
      public T next() {
        if (!hasNext()) {
          throw new NoSuchElementException();
        }
        try {
          T item = codec.decoder.read(in);
          if (!hasNext()) {
            in.checkChecksum("a temporary file");
          }
          return item;
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        } catch (InternalError e) {
          throw new UncheckedIOException(MappedFile.unreadable(from.path(), e));
        }
      }
    };
  }

  @Override
  public void close() {
    scratch.delete(file);
  }
}
