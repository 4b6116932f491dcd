package io.rafttsdb.cli.terminal;

import java.io.PrintWriter;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import picocli.CommandLine.Model.CommandSpec;

/** Shows the progress of long work on stderr; results go to stdout. Thread-safe. */
public final class Progress implements AutoCloseable {

  private static final Duration TERMINAL_PAUSE = Duration.ofMillis(250);
  private static final Duration PLAIN_PAUSE = Duration.ofSeconds(10);
  private static final String CLEAR_LINE = "\r\u001b[K";
  private static final int BAR_WIDTH = 12;

  private final PrintWriter out;
  private final PrintWriter err;
  private final boolean isTerminal;
  private final String work;
  private final Unit unit;
  private final long total;
  private final long startNanos = System.nanoTime();
  private final CountDownLatch ended = new CountDownLatch(1);
  private long done;
  private String step = "";

  public enum Unit {
    BYTES,
    SAMPLES,
    BLOCKS,
    /** Only the elapsed time is shown. */
    TIME
  }

  /** Starts the clock and the display; a total of 0 means unknown. */
  public static Progress of(CommandSpec spec, Unit unit, long total) {
    Progress progress = new Progress(spec, Terminal.isInteractive(), unit, total);
    return progress.show(progress::text);
  }

  /** With a bar on a terminal, which leaves no room in the line for a {@link #step}. */
  public static Progress withBar(CommandSpec spec, Unit unit, long total) {
    Progress progress = new Progress(spec, Terminal.isInteractive(), unit, total);
    return progress.show(() -> progress.bar() + progress.text());
  }

  /** For work that supplies its own progress line. */
  public static Progress of(CommandSpec spec, Supplier<String> text) {
    return new Progress(spec, Terminal.isInteractive(), Unit.TIME, 0).show(text);
  }

  /** Shows no progress line: for work that has the terminal, or that another display covers. */
  public static Progress hidden(CommandSpec spec) {
    return new Progress(spec, false, Unit.TIME, 0);
  }

  Progress(CommandSpec spec, boolean isTerminal, Unit unit, long total) {
    this.out = spec.commandLine().getOut();
    this.err = spec.commandLine().getErr();
    this.isTerminal = isTerminal;
    this.work = spec.name();
    this.unit = unit;
    this.total = total;
  }

  /** Prints this line again and again until {@link #close}. */
  Progress show(Supplier<String> text) {
    Thread.ofVirtual().name("progress").start(() -> repeat(text));
    return this;
  }

  private void repeat(Supplier<String> text) {
    Duration pause = isTerminal ? TERMINAL_PAUSE : PLAIN_PAUSE;
    try {
      while (!ended.await(pause.toNanos(), TimeUnit.NANOSECONDS)) {
        print(text);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized void print(Supplier<String> text) {
    if (ended.getCount() > 0) {
      err.print(isTerminal ? CLEAR_LINE + text.get() : text.get() + System.lineSeparator());
      err.flush();
    }
  }

  public synchronized void add(long more) {
    done += more;
  }

  public synchronized void advanceTo(long position) {
    done = position;
  }

  synchronized String bar() {
    int filled = Math.clamp(BAR_WIDTH * done / Math.max(1, total), 0, BAR_WIDTH);
    return isTerminal ? "[" + "#".repeat(filled) + "-".repeat(BAR_WIDTH - filled) + "] " : "";
  }

  public synchronized void step(String now) {
    step = now;
  }

  public synchronized void say(String line) {
    if (isTerminal) {
      err.print(CLEAR_LINE);
      err.flush();
    }
    out.println(Terminal.escaped(line));
    out.flush();
  }

  /** Prints a line to stderr, since stdout may be redirected to a file. */
  public synchronized void note(String line) {
    err.println((isTerminal ? CLEAR_LINE : "") + Terminal.escaped(line));
    err.flush();
  }

  synchronized String text() {
    Duration gone = Duration.ofNanos(System.nanoTime() - startNanos);
    double seconds = Math.max(1e-3, gone.toNanos() / 1e9);
    double rate = done / seconds;
    StringBuilder text = new StringBuilder(work).append(": ");
    if (unit != Unit.TIME) {
      if (total > 0) {
        long percent = Math.min(100, 100 * done / total);
        text.append(unit == Unit.BYTES ? Humanize.bytes(done) : Humanize.count(done));
        text.append(" of " + amount((double) total) + " (" + percent + " %)");
      } else {
        text.append(amount((double) done));
      }
      if (unit != Unit.BLOCKS) {
        text.append(", ").append(amount(rate)).append("/s");
      }
      if (total > done && done > 0) {
        Duration left = Duration.ofMillis((long) (1000 * (total - done) / rate));
        return text + ", " + Humanize.duration(left) + " left" + now();
      }
      text.append(", ");
    }
    return text.append(Humanize.duration(gone)).append(now()).toString();
  }

  private String now() {
    return step.isEmpty() ? "" : ": " + step;
  }

  private String amount(double number) {
    return unit == Unit.BYTES
        ? Humanize.bytes(number)
        : Humanize.count(number) + " " + unit.name().toLowerCase(Locale.ROOT);
  }

  @Override
  public synchronized void close() {
    ended.countDown();
    if (isTerminal) {
      err.print(CLEAR_LINE);
      err.flush();
    }
  }
}
