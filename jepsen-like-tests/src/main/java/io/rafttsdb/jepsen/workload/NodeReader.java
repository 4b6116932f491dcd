package io.rafttsdb.jepsen.workload;

import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.Consistency;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.RawSamples;
import io.rafttsdb.client.ReadOptions;
import io.rafttsdb.client.ReadQuery;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;

/** Reads raw samples from one node alone. */
public final class NodeReader implements AutoCloseable {

  private final String node;
  private final RaftTsdbClient client;

  public NodeReader(String node, URI http) {
    this.node = node;
    this.client = new RaftTsdbClient(ClientOptions.of(List.of(http)));
  }

  public String node() {
    return node;
  }

  /**
   * Reads what a query selects.
   *
   * @throws IOException if the node refused or did not answer in time
   */
  public RawSamples read(ReadQuery query, Consistency consistency, Duration deadline)
      throws IOException, InterruptedException {
    return client.remoteRead(query, new ReadOptions(consistency, deadline));
  }

  @Override
  public void close() {
    client.close();
  }
}
