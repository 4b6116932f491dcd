package io.rafttsdb.example;

import io.rafttsdb.example.LocalCluster.LocalNode;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Repeatedly kills the leader and restarts it shortly afterwards. Once, halfway through the writes,
 * it pauses all nodes together.
 */
final class Faults {

  private static final Duration DOWN = Duration.ofSeconds(2);

  private final LocalCluster cluster;
  private final Duration pause;
  private final Duration away;
  private final CountDownLatch half = new CountDownLatch(1);
  private final CountDownLatch stoodStill = new CountDownLatch(1);
  private final AtomicInteger kills = new AtomicInteger();
  private final Thread thread;
  private volatile String now = "";
  private volatile @Nullable Exception failure;

  /**
   * @param pause time from all nodes being ready to the next kill
   * @param away how long all nodes are paused; zero for no pause
   */
  Faults(LocalCluster cluster, Duration pause, Duration away) {
    this.cluster = cluster;
    this.pause = pause;
    this.away = away;
    this.thread = Thread.ofPlatform().name("faults").start(this::run);
  }

  int kills() {
    return kills.get();
  }

  /** A description of the current fault, or the empty string. */
  String now() {
    return now;
  }

  /** Blocks until all nodes are paused, so that the second half starts during the pause. */
  void halfIsWritten() throws InterruptedException {
    half.countDown();
    if (!away.isZero()) {
      stoodStill.await();
    }
  }

  private void run() {
    boolean mayStandStill = !away.isZero();
    try {
      while (true) {
        Thread.sleep(pause);
        if (mayStandStill && half.getCount() == 0) {
          standStill();
          mayStandStill = false;
        } else {
          killLeader();
        }
        cluster.awaitReady();
        now = "";
      }
    } catch (InterruptedException e) {
      // ended
    } catch (IOException | RuntimeException e) {
      failure = e;
    } finally {
      stoodStill.countDown();
    }
  }

  private void killLeader() throws IOException, InterruptedException {
    LocalNode leader = cluster.awaitLeader();
    now = leader.name() + " is killed";
    leader.kill();
    kills.incrementAndGet();
    Thread.sleep(DOWN);
    leader.start();
    now = leader.name() + " starts again";
  }

  private void standStill() throws IOException, InterruptedException {
    now = "all nodes are paused";
    for (LocalNode node : cluster.nodes()) {
      node.signal("STOP");
    }
    stoodStill.countDown();
    Thread.sleep(away);
    now = "all nodes are resumed";
    for (LocalNode node : cluster.nodes()) {
      node.signal("CONT");
    }
  }

  /** Ends the faults and returns when all nodes are ready. */
  void end() throws IOException, InterruptedException {
    thread.interrupt();
    thread.join();
    for (LocalNode node : cluster.nodes()) {
      if (node.isRunning()) {
        node.signal("CONT");
      } else {
        node.start();
      }
    }
    cluster.awaitReady();
    Exception met = failure;
    if (met != null) {
      throw new IOException("the faults ended early", met);
    }
  }
}
