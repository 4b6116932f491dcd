package io.rafttsdb.storage.head.chunkfile;

/**
 * A chunk's location: file number and record offset packed into a long. Places are positive, and
 * increase in append order.
 */
public final class HeadChunkPlace {

  private HeadChunkPlace() {}

  public static long of(int file, long offset) {
    return (long) file << Integer.SIZE | offset;
  }

  public static int file(long place) {
    return (int) (place >>> Integer.SIZE);
  }

  public static long offset(long place) {
    return place & 0xffffffffL;
  }

  /** Whether a number can be a place: offsets have 30 bits. */
  public static boolean isPossible(long place) {
    return file(place) > 0 && offset(place) < HeadChunkFormat.FILE_BYTES_MAX;
  }
}
