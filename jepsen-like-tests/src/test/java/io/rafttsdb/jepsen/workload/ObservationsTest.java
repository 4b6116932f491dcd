package io.rafttsdb.jepsen.workload;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ObservationsTest {

  @ParameterizedTest
  @ValueSource(
      strings = {
        "12:00Z ERROR ConsistencyCheck: after entry 7 [node1] have another state than [node2]",
        "12:00Z ERROR ConsistencyCheck: after entry 7 the replicas have different states, and no",
        "12:00Z ERROR ConsistencyCheck: by entry 7 this node has decided differently from the",
        "12:00Z ERROR ConsistencyCheck: at entry 7 this node has diverged from the majority",
        "raft_tsdb_state_diverged{shard=\"0\"} 1",
        "raft_tsdb_state_checks_diverged_total{shard=\"1\"} 10",
        "raft_tsdb_state_replay_differs{shard=\"0\"} 1",
        "raft_tsdb_blocks_differing_total{shard=\"0\"} 2.0",
      })
  void aReportOfDivergenceIsFound(String line) {
    assertThat(Observations.divergence("before\n" + line + "\nafter").lines())
        .containsExactly(line);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "12:00Z WARN  ConsistencyCheck: the replicas are not compared now: no leader",
        "12:00Z ERROR ClockComparison: clock UNFIT: 3599954 ms off the median",
        "# HELP raft_tsdb_state_diverged 1 while it differs from the majority",
        "raft_tsdb_state_diverged{shard=\"0\"} 0",
        "raft_tsdb_state_checks_diverged_total{shard=\"1\"} 0.0",
        "raft_tsdb_state_checks_agreed_total{shard=\"0\"} 3",
      })
  void otherLogLinesAreIgnored(String line) {
    assertThat(Observations.divergence(line).lines()).isEmpty();
  }
}
