package io.rafttsdb.cli.backup;

import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.command.ShutdownHook;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.node.backup.BackupCopies;
import io.rafttsdb.node.backup.BackupCopies.Turn;
import io.rafttsdb.node.backup.BackupStore;
import io.rafttsdb.node.schedule.Pause;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.LongConsumer;

/**
 * A command's turn to copy a backup to a store. Ctrl-C ends it too, so that the next run need not
 * wait.
 */
final class CommandTurn implements Closeable {

  /** A claim expires after this long without activity; nodes use the same value. */
  private static final Duration SILENCE_MAX = Duration.ofMinutes(5);

  private static final Duration PAUSE = Duration.ofSeconds(1);

  private final BackupCopies copies;
  private final Turn turn;
  private final ShutdownHook atExit;

  /** Waits until another writer has finished or its claim has expired. */
  CommandTurn(
      BackupStore store,
      String clusterId,
      LongConsumer beforeRead,
      InstantSource clock,
      Progress progress)
      throws IOException, InterruptedException {
    copies = new BackupCopies(store, beforeRead, SILENCE_MAX, clock, System::nanoTime);
    Optional<Turn> claimed = copies.claim(clusterId);
    if (claimed.isEmpty()) {
      progress.note(
          "another backup is being copied to "
              + store
              + ": waiting until it is done, or has been inactive for "
              + SILENCE_MAX.toMinutes()
              + " minutes");
    }
    while (claimed.isEmpty()) {
      Pause.of(PAUSE);
      claimed = copies.claim(clusterId);
    }
    turn = claimed.get();
    atExit =
        new ShutdownHook(
            "backup-turn",
            () -> {
              try {
                turn.close();
              } catch (IOException e) {
                progress.note(
                    "failed to clean up the incomplete backup in "
                        + store
                        + ": "
                        + CommandErrors.text(e));
              }
            });
  }

  Turn get() {
    return turn;
  }

  BackupCopies copies() {
    return copies;
  }

  @Override
  public void close() throws IOException {
    atExit.close();
    turn.close();
  }
}
