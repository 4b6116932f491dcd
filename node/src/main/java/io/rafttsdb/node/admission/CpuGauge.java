package io.rafttsdb.node.admission;

import io.rafttsdb.raft.schedule.LoopFailures;
import io.rafttsdb.raft.schedule.Rounds;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures scheduling delay by how late sleeps end: one a second while they end in time, and
 * otherwise twenty. Readable on any thread.
 */
public final class CpuGauge implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(CpuGauge.class);

  private final Rounds thread = new Rounds("cpu-wait", this::round);
  private long beforeNanos; // of the thread, once it runs
  private Sampling sampling = Sampling.FIRST; // of the thread
  private volatile CpuWait measured = CpuWait.NONE;

  public void start(LoopFailures failures) {
    beforeNanos = System.nanoTime();
    thread.start(failures);
  }

  public CpuWait measured() {
    return measured;
  }

  private Duration round() {
    long now = System.nanoTime();
    sampling = sampling.after(Duration.ofNanos(now - beforeNanos));
    CpuWait last = measured;
    CpuWait next = sampling.measured;
    measured = next;
    beforeNanos = now;
    if (next.isStarved() != last.isStarved()) {
      log.warn(
          next.isStarved()
              ? "this node is starved of CPU; reduce the load on the host, or give the"
                  + " node more CPU"
              : "this node is no longer starved of CPU");
    }
    return sampling.nap();
  }

  @Override
  public void close() {
    thread.close();
  }

  /** The average so far, and how many short sleeps are still to come. */
  public record Sampling(CpuWait measured, int shortNaps) {
    public static final Sampling FIRST = new Sampling(CpuWait.NONE, 1);

    private static final Duration SHORT_NAP = Duration.ofMillis(50);
    private static final int NAPS_PER_LONG_NAP = 20;
    private static final Duration LONG_NAP = SHORT_NAP.multipliedBy(NAPS_PER_LONG_NAP);

    /** Short sleeps that all end this late are still well below {@link CpuWait#STARVED}. */
    private static final Duration LATE = Duration.ofMillis(20);

    public Duration nap() {
      return shortNaps > 0 ? SHORT_NAP : LONG_NAP;
    }

    /** After a sleep of {@link #nap} that really took so long. */
    public Sampling after(Duration passed) {
      Duration delay = passed.minus(nap());
      boolean isLate = delay.compareTo(LATE) > 0;
      // Each short sleep would have had the usual delay; a long delay may be a single pause.
      Duration counted =
          shortNaps > 0 || isLate ? passed : LONG_NAP.plus(delay.multipliedBy(NAPS_PER_LONG_NAP));
      CpuWait next = measured.after(nap(), counted);
      return new Sampling(
          next,
          isLate || next.share > CpuWait.RECOVERED
              ? NAPS_PER_LONG_NAP
              : Math.max(0, shortNaps - 1));
    }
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

    /**
     * Heartbeats pass through several threads, so they are late well before a node counts as
     * starved.
     */
    public boolean delaysMessages() {
      return share > RECOVERED / 2;
    }

    /** The average after one more sleep, given how long it really took. */
    public CpuWait after(Duration nap, Duration passed) {
      double late = Math.max(0, passed.minus(nap).toNanos()) / (double) passed.toNanos();
      double weight = -Math.expm1(-(double) passed.toNanos() / TIME_CONSTANT.toNanos());
      double next = share + weight * (late - share);
      return new CpuWait(next, next > (isStarved ? RECOVERED : STARVED));
    }
  }
}
