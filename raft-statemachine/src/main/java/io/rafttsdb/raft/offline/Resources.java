package io.rafttsdb.raft.offline;

import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;

/** A try-with-resources for one resource per shard: closes all of them, the last one first. */
final class Resources implements Closeable {

  private final Deque<Closeable> open = new ArrayDeque<>();

  <T extends Closeable> T add(T resource) {
    open.push(resource);
    return resource;
  }

  @Override
  public void close() throws IOException {
    if (!open.isEmpty()) {
      Closeable last = open.pop();
      try (Resources _ = this) {
        last.close();
      }
    }
  }
}
