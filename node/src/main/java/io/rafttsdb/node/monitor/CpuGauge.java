package io.rafttsdb.node.monitor;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Measures scheduling delay by how late short sleeps end. Readable on any thread. */
public final class CpuGauge implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(CpuGauge.class);
  private static final Duration NAP = Duration.ofMillis(50);

  private final Thread thread = Thread.ofPlatform().name("cpu-wait").daemon().unstarted(this::run);
  private final CountDownLatch closed = new CountDownLatch(1);
  private volatile CpuWait measured = CpuWait.NONE;

  public void start() {
    thread.start();
  }

  public CpuWait measured() {
    return measured;
  }

  private void run() {
    long before = System.nanoTime();
    while (naps()) {
      long now = System.nanoTime();
      CpuWait last = measured;
      CpuWait next = last.after(NAP, Duration.ofNanos(now - before));
      measured = next;
      before = now;
      if (next.isStarved() != last.isStarved()) {
        log.warn(
            next.isStarved()
                ? "this node's threads wait for a processor much of the time"
                : "this node's threads have their processor again");
      }
    }
  }

  private boolean naps() {
    try {
      return !closed.await(NAP.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      return false;
    }
  }

  @Override
  public void close() {
    closed.countDown();
  }

  /**
   * The share of recent time in which a runnable thread waited for a processor or the JVM was
   * paused, as an exponential moving average. A node counts as starved above {@link #STARVED}, and
   * then until below {@link #RECOVERED}.
   */
  public record CpuWait(double share, boolean isStarved) {

    public static final CpuWait NONE = new CpuWait(0, false);

    /**
     * Measured: 0.55 to 0.7 with a twentieth of a processor, 0.06 at the most on a machine with a
     * load average of five for each.
     */
    static final double STARVED = 0.4;

    static final double RECOVERED = 0.2;

    /** Time constant of the average: what is older weighs 1/e or less. */
    private static final Duration TIME_CONSTANT = Duration.ofSeconds(10);

    /** The average after one more sleep, given how long it really took. */
    CpuWait after(Duration nap, Duration passed) {
      double late = Math.max(0, passed.minus(nap).toNanos()) / (double) passed.toNanos();
      double weight = -Math.expm1(-(double) passed.toNanos() / TIME_CONSTANT.toNanos());
      double next = share + weight * (late - share);
      return new CpuWait(next, next > (isStarved ? RECOVERED : STARVED));
    }
  }
}
