package io.rafttsdb.raft.schedule;

import java.time.Duration;
import java.util.function.Supplier;

/**
 * Creates the background loops of one replica, not yet started. Their threads are named after the
 * replica, and their log lines name its shard.
 */
public record ReplicaLoops(String threadName, int shard) {

  /** How long a replica that stops waits for each of its threads. */
  public static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

  /** A loop whose rounds choose their own pauses. */
  public Rounds create(String name, Wakeup wakeup, Rounds.Round round) {
    return new Rounds(
        threadName + "-" + name,
        wakeup,
        () -> {
          ShardLogContext.adoptThread(shard);
          return round.run();
        });
  }

  /** A loop with a fixed pause, which nothing wakes. */
  public Rounds every(String name, Duration pause, Runnable work) {
    return create(
        name,
        new Wakeup(),
        () -> {
          work.run();
          return pause;
        });
  }

  /** A loop that pauses longer while its pace is at rest. Its creation counts as an event. */
  public Rounds paced(
      String name, Pace pace, Duration pause, Supplier<Duration> restPause, Pace.Step step) {
    pace.noteEvent();
    return create(name, pace.wakeup, () -> pace.run(step, pause, restPause));
  }
}
