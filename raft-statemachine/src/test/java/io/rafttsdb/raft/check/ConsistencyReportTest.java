package io.rafttsdb.raft.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.model.Ulid;
import java.util.List;
import org.junit.jupiter.api.Test;

class ConsistencyReportTest {

  private static final ConsistencyReport.StateHash AT_5 = hash(5, 1);
  private static final ConsistencyReport.StateHash AT_9 = hash(9, 2);

  private static ConsistencyReport.StateHash hash(long index, long name) {
    return new ConsistencyReport.StateHash(index, new Ulid(0, name), new Digest(index, 0, 0, 0));
  }

  @Test
  void aRestartedNodeReportsUnhashedEntriesAsPassed() {
    ConsistencyReport anew = new ConsistencyReport(12, 12, List.of(AT_9));
    assertThat(anew.hasPassed(AT_5)).isTrue();
    assertThat(anew.hasPassed(AT_9)).isFalse();
    assertThat(anew.hashAt(AT_9)).contains(AT_9.hash());
    assertThat(anew.hasPassed(hash(13, 3))).isFalse(); // it may yet come there
  }

  @Test
  void anEntryBeingHashedIsNotReportedAsPassed() {
    assertThat(new ConsistencyReport(12, -1, List.of(AT_9)).hasPassed(AT_5)).isFalse();
  }

  @Test
  void aHashOfAnotherEntryAtTheSameIndexIsIgnored() {
    ConsistencyReport other = new ConsistencyReport(12, 12, List.of(hash(9, 7)));
    assertThat(other.hashAt(AT_9)).isEmpty();
    assertThat(other.hasPassed(AT_9)).isTrue();
  }
}
