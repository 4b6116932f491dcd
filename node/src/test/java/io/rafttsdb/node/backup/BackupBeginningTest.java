package io.rafttsdb.node.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.manifest.Beginning;
import java.util.List;
import org.junit.jupiter.api.Test;

final class BackupBeginningTest {
  private static final Beginning LAGGING = after(1, 100, 100);
  private static final Beginning AHEAD = after(2, 200, 200);

  private static Beginning after(long step, long upToMs, long atMs) {
    return new Beginning(List.of(new Beginning.Step(step, upToMs)), atMs, atMs, Long.MIN_VALUE);
  }

  @Test
  void aKnownStepOrOneThatAllHaveTakenNeedsOneAttempt() {
    assertThat(new BackupBeginning(List.of(AHEAD)).accepts(List.of(LAGGING, AHEAD))).isTrue();
    assertThat(new BackupBeginning(List.of(LAGGING)).accepts(List.of(AHEAD, AHEAD))).isTrue();
  }

  @Test
  void aShardThatNeverFollowsIsWrittenFromTheStepOn() {
    BackupBeginning beginning = new BackupBeginning(List.of(LAGGING));

    assertThat(beginning.accepts(List.of(LAGGING, AHEAD))).isFalse();

    assertThat(LAGGING.deletedUpToMs(beginning.steps())).isEqualTo(200);
    assertThat(AHEAD.deletedUpToMs(beginning.steps())).isEqualTo(Long.MIN_VALUE);
    assertThat(beginning.accepts(List.of(LAGGING, AHEAD))).isTrue();
  }

  @Test
  void whatWasImportedAfterTheStepStays() {
    BackupBeginning beginning = new BackupBeginning(List.of(AHEAD));

    assertThat(beginning.accepts(List.of(LAGGING, after(2, 200, 150)))).isFalse();

    assertThat(LAGGING.deletedUpToMs(beginning.steps())).isEqualTo(150);
  }

  @Test
  void stepsThatKeepComingPreventNoBackup() {
    BackupBeginning beginning = new BackupBeginning(List.of());
    for (int attempt = 1; attempt <= BackupBeginning.ATTEMPTS_MAX; attempt++) {
      long upToMs = 200L * attempt;
      assertThat(beginning.accepts(List.of(LAGGING, after(1 + attempt, upToMs, upToMs))))
          .isEqualTo(attempt == BackupBeginning.ATTEMPTS_MAX);
    }
  }
}
