package io.rafttsdb.jepsen.workload;

import io.rafttsdb.jepsen.history.Action.WriteTagged;
import io.rafttsdb.jepsen.history.TaggedSeries.Kind;
import java.util.concurrent.TimeUnit;

/** One of many independent senders of small requests, for which the leader holds entries back. */
record AgentClient(Client client, int number) implements Worker {

  static final int AGENTS = 24;

  /** Pauses are random, or agents that once shared an entry would stay in step. */
  private static final int PAUSE_MS_MAX = 800;

  @Override
  public void step() throws InterruptedException {
    TimeUnit.MILLISECONDS.sleep(client.random().nextInt(1, PAUSE_MS_MAX));
    TaggedWriter.write(client, new WriteTagged(Kind.SMALL, number, 1, client.clock().millis()));
  }
}
