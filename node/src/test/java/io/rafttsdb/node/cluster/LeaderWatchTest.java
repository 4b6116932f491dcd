package io.rafttsdb.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.shard.ReplicaSlot;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class LeaderWatchTest {

  private final AtomicLong nanos = new AtomicLong(Long.MAX_VALUE - 1); // it wraps, as the machine's
  private final ReplicaSlot slot = new ReplicaSlot(nanos::get);

  @Test
  void anElectionDoesNotTurnClientsAway() {
    long patience = ReplicaSlot.LEADERLESS_MAX.toNanos();
    nanos.addAndGet(patience - 1);
    assertThat(slot.checkLeader()).isTrue();
    nanos.incrementAndGet();
    assertThat(slot.checkLeader()).isFalse();
    slot.running(List.of());
    assertThat(slot.checkLeader()).isTrue();

    nanos.addAndGet(patience - 1);
    assertThat(slot.checkLeader()).as("since the start").isTrue();
    nanos.incrementAndGet();
    assertThat(slot.checkLeader()).isFalse();
  }
}
