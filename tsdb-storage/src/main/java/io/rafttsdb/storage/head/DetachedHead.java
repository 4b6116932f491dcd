package io.rafttsdb.storage.head;

import java.io.IOException;
import java.nio.file.Path;

/**
 * A Head that was read from an image, and has not been compared with its chunk files yet. It holds
 * only memory.
 */
public final class DetachedHead {
  private final Head head;
  private final long namedChunks;

  DetachedHead(Head head, long namedChunks) {
    this.head = head;
    this.namedChunks = namedChunks;
  }

  /** Only while the store with which it was read is open. */
  public byte[] stateHash() throws IOException {
    try (HeadSnapshot state = head.snapshot()) {
      return ImageWriter.hash(state);
    }
  }

  public boolean isAttachable() {
    return !head.contents.chunks.hasRestoredChunks();
  }

  /**
   * Gives it the image's chunk files, after the store with which it was read has been closed. Call
   * it once.
   */
  public Head attach(Path image, ChunkStore store) throws IOException {
    head.contents.chunks.reopenWith(store);
    return verified(image);
  }

  Head verified(Path image) throws IOException {
    head.contents.chunks.restore(image, head.contents.table, namedChunks);
    return head;
  }
}
