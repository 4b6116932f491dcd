package io.rafttsdb.raft.ratis;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.util.AwaitForSignal;

/**
 * Wakes one thread, even if it has not begun to wait yet. Ratis's own signal is lost if it comes
 * between an appender's check and its wait, which delays an entry until the next heartbeat.
 */
final class LastingSignal extends AwaitForSignal {

  private final Semaphore signals = new Semaphore(0);

  LastingSignal(Object name) {
    super(name);
  }

  @Override
  public void await() throws InterruptedException {
    signals.acquire();
  }

  @Override
  public boolean await(long time, TimeUnit unit) throws InterruptedException {
    return time <= 0 ? signals.tryAcquire() : signals.tryAcquire(time, unit);
  }

  @Override
  public void signal() {
    if (signals.availablePermits() == 0) {
      signals.release();
    }
  }
}
