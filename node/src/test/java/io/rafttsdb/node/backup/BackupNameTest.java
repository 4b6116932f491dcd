package io.rafttsdb.node.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.backup.BackupDirectory;
import java.time.Instant;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class BackupNameTest {
  @Test
  void backupsOfOneSecondSortByTime() {
    assertThat(
            LongStream.range(0, 2000).mapToObj(ms -> Backups.name(Instant.ofEpochMilli(ms), -ms)))
        .isSorted()
        .allMatch(BackupDirectory.BACKUP.asMatchPredicate());
  }
}
