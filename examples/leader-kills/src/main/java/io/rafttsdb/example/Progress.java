package io.rafttsdb.example;

import io.rafttsdb.client.SampleWriter;
import java.io.Console;
import java.io.PrintStream;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;

/**
 * Prints progress: one line updated every second on a terminal, otherwise a line every ten seconds.
 */
final class Progress {

  private static final Duration TICK = Duration.ofSeconds(1);
  private static final int TICKS_PER_LINE = 10;
  private static final String HEADER =
      "  time  acknowledged  a second   unknown   refused   pending      heap kills  now";

  private final SampleWriter writer;
  private final Faults faults;
  private final PrintStream out;
  private final boolean onTerminal =
      Optional.ofNullable(System.console()).map(Console::isTerminal).orElse(false);
  private final long startNanos = System.nanoTime();
  private final Thread thread;
  private volatile int pendingMax;
  private volatile long heapMax;

  Progress(SampleWriter writer, Faults faults, PrintStream out) {
    this.writer = writer;
    this.faults = faults;
    this.out = out;
    this.thread = Thread.ofPlatform().name("progress").daemon().start(this::run);
  }

  /** The highest number of pending samples observed. */
  int pendingMax() {
    return pendingMax;
  }

  /** The highest heap usage observed, in MiB, including garbage. */
  long heapMax() {
    return heapMax;
  }

  private void run() {
    long before = 0;
    out.println(HEADER);
    try {
      for (int tick = 1; ; tick++) {
        Thread.sleep(TICK);
        pendingMax = Math.max(pendingMax, writer.pending());
        heapMax = Math.max(heapMax, heapInUse());
        long acknowledged = writer.acknowledged();
        if (onTerminal) {
          out.print("\r" + line(acknowledged, acknowledged - before));
          before = acknowledged;
        } else if (tick % TICKS_PER_LINE == 0) {
          out.println(line(acknowledged, (acknowledged - before) / TICKS_PER_LINE).stripTrailing());
          before = acknowledged;
        }
      }
    } catch (InterruptedException e) {
      if (onTerminal) {
        out.println();
      }
    }
  }

  private static long heapInUse() {
    return (Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory()) >> 20;
  }

  private String line(long acknowledged, long perSecond) {
    long seconds = Duration.ofNanos(System.nanoTime() - startNanos).toSeconds();
    return String.format(
        Locale.ROOT,
        "%3d:%02d %,13d %,9d %,9d %,9d %,9d %5d MiB %5d  %-25s",
        seconds / 60,
        seconds % 60,
        acknowledged,
        perSecond,
        writer.unknown(),
        writer.refused(),
        writer.pending(),
        heapInUse(),
        faults.kills(),
        faults.now());
  }

  void end() throws InterruptedException {
    thread.interrupt();
    thread.join();
  }
}
