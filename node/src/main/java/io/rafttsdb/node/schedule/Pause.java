package io.rafttsdb.node.schedule;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Sleeps between two polls of another process, which can't signal this one. */
public final class Pause {

  private Pause() {}

  public static void of(Duration duration) throws InterruptedException {
    TimeUnit.NANOSECONDS.sleep(duration.toNanos());
  }
}
