package io.rafttsdb.bench;

import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;

/** Sends one request at a time, to each of its servers. Not thread-safe. */
final class Sender implements AutoCloseable {

  private final List<URI> urls;
  private final List<HttpConnection> copies = new ArrayList<>();

  /** Connects at the first write, since a server may close a connection that starts in silence. */
  Sender(List<URI> urls) {
    this.urls = urls;
  }

  /**
   * Sends to all servers before waiting for any, so that they work concurrently. Returns the number
   * of retries.
   */
  int write(byte[] body) throws IOException, InterruptedException {
    while (copies.size() < urls.size()) {
      copies.add(new HttpConnection(urls.get(copies.size())));
    }
    for (HttpConnection copy : copies) {
      copy.send(body);
    }
    int retries = 0;
    for (HttpConnection copy : copies) {
      retries += copy.awaitStored(body);
    }
    return retries;
  }

  @Override
  public void close() throws IOException {
    for (HttpConnection copy : copies) {
      copy.close();
    }
  }
}
