package io.rafttsdb.storage.index;

import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.file.FileBytes;
import io.rafttsdb.storage.file.FileScanner;
import io.rafttsdb.storage.file.ReadableFile;
import io.rafttsdb.storage.index.IndexFormat.Toc;
import java.io.IOException;

/** Reads the series ids of one label in order, and its checksum with the last. Not thread-safe. */
public final class PostingsList {

  /** Small, because each list gets a window, and a label with many values has short lists. */
  private static final int WINDOW_BYTES = 512;

  private static final int RUN_IDS = 256;

  private final FileScanner in;
  private int remaining;
  private long previous = -1;

  PostingsList(ReadableFile file, Toc toc, long position) throws IOException {
    if (position < toc.postings() || position >= toc.postingsEnd()) {
      throw new CorruptFile(
          file.path(),
          toc.postingsTable(),
          "postings between " + toc.postings() + " and " + toc.postingsEnd(),
          "position " + position);
    }
    in = new FileScanner(file, position, toc.postingsEnd(), WINDOW_BYTES);
    long length = in.uint32();
    in.startChecksum();
    long count = in.uint32();
    long sizeBytes = Integer.BYTES * (count + 1);
    if (length != sizeBytes || sizeBytes > in.remaining()) {
      throw in.corrupt(
          length + " bytes of postings, " + in.remaining() + " being left", count + " postings");
    }
    remaining = (int) count;
    if (remaining == 0) {
      in.checkChecksum("postings");
    }
  }

  public int remaining() {
    return remaining;
  }

  /** All that remain, several times as fast as one by one. */
  long[] rest() throws IOException {
    long[] ids = new long[remaining];
    int at = 0;
    byte[] run = new byte[remaining > RUN_IDS ? RUN_IDS * Integer.BYTES : 0];
    for (; remaining > RUN_IDS; remaining -= RUN_IDS, at += RUN_IDS) {
      in.bytes(run, 0, run.length);
      decode(run, ids, at);
    }
    while (remaining > 0) {
      ids[at++] = next();
    }
    return ids;
  }

  /** Ends the list early. Only this shows that the ids so far were undamaged. */
  void skipRest() throws IOException {
    if (remaining > 0) {
      in.skip((long) Integer.BYTES * remaining);
      remaining = 0;
      in.checkChecksum("postings");
    }
  }

  private void decode(byte[] run, long[] ids, int at) throws CorruptFile {
    long last = previous;
    for (int i = 0; i < RUN_IDS; i++) {
      last =
          ascending(last, Integer.toUnsignedLong((int) FileBytes.INT.get(run, i * Integer.BYTES)));
      ids[at + i] = last;
    }
    previous = last;
  }

  private long ascending(long before, long id) throws CorruptFile {
    if (id <= before) {
      throw in.corrupt("ascending series ids", id + " after " + before);
    }
    return id;
  }

  public long next() throws IOException {
    long id = ascending(previous, in.uint32());
    previous = id;
    if (--remaining == 0) {
      in.checkChecksum("postings");
    }
    return id;
  }
}
