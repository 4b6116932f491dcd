package io.rafttsdb.jepsen.nemesis;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

public final class Pause {

  private Pause() {}

  public static void ofMillis(long millis) {
    try {
      boolean isOver = new CountDownLatch(1).await(millis, TimeUnit.MILLISECONDS);
      assert !isOver;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    }
  }
}
