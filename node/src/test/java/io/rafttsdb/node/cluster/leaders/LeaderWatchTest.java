package io.rafttsdb.node.cluster.leaders;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.shard.ShardTable;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class LeaderWatchTest {

  private final AtomicLong nanos = new AtomicLong(Long.MAX_VALUE - 1); // it wraps, as the machine's
  private final ShardTable table = new ShardTable(nanos::get);

  @Test
  void anElectionDoesNotTurnClientsAway() {
    long patience = ShardTable.LEADERLESS_MAX.toNanos();
    nanos.addAndGet(patience - 1);
    assertThat(table.checkLeader()).isTrue();
    nanos.incrementAndGet();
    assertThat(table.checkLeader()).isFalse();
    table.running(List.of());
    assertThat(table.checkLeader()).isTrue();

    nanos.addAndGet(patience - 1);
    assertThat(table.checkLeader()).as("since the start").isTrue();
    nanos.incrementAndGet();
    assertThat(table.checkLeader()).isFalse();
  }
}
