package io.rafttsdb.client;

/** A sample was rejected because a {@link SampleWriter} has its maximum of pending samples. */
public final class BufferFull extends RuntimeException {

  private static final long serialVersionUID = 1;

  BufferFull(int pendingMax) {
    super(
        pendingMax
            + " samples are pending, so the writer's buffer is full: write more slowly, or"
            + " retry later");
  }
}
