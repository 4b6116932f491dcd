package io.rafttsdb.cli;

import java.io.PrintWriter;
import java.io.Writer;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/** Shows the progress of long work on stderr; results go to stdout. Thread-safe. */
final class Progress implements AutoCloseable {

  private static final Duration TERMINAL_PAUSE = Duration.ofMillis(250);
  private static final Duration PLAIN_PAUSE = Duration.ofSeconds(10);
  private static final Duration NEVER = Duration.ofDays(1000);
  private static final String CLEAR_LINE = "\r\u001b[K";

  private final PrintWriter out;
  private final PrintWriter err;
  private final boolean isTerminal;
  private final String work;
  private final Unit unit;
  private final long total;
  private final long startNanos = System.nanoTime();
  private final CountDownLatch ended = new CountDownLatch(1);
  private final Supplier<String> text;
  private final Duration pause;
  private long done;
  private String step = "";

  enum Unit {
    BYTES,
    SAMPLES,
    BLOCKS,
    /** Only the elapsed time is shown. */
    TIME
  }

  static Progress of(CommandSpec spec, Unit unit, long total) {
    return new Progress(
        spec.commandLine().getOut(),
        spec.commandLine().getErr(),
        Terminal.isInteractive(),
        spec.name(),
        unit,
        total);
  }

  /** For work that supplies its own progress line. */
  static Progress of(CommandSpec spec, Supplier<String> text) {
    return new Progress(
        spec.commandLine().getOut(),
        spec.commandLine().getErr(),
        Terminal.isInteractive(),
        spec.name(),
        Unit.TIME,
        0,
        text,
        Terminal.isInteractive() ? TERMINAL_PAUSE : PLAIN_PAUSE);
  }

  /** For work whose results go to the terminal: prints notes only, and no progress line. */
  static Progress ofNotes(CommandSpec spec) {
    return new Progress(
        new PrintWriter(Writer.nullWriter()),
        spec.commandLine().getErr(),
        false,
        spec.name(),
        Unit.TIME,
        0,
        null,
        NEVER);
  }

  /** Prints nothing; for work that another progress display covers. */
  static Progress silent(CommandSpec spec) {
    PrintWriter nowhere = new PrintWriter(Writer.nullWriter());
    return new Progress(nowhere, nowhere, false, spec.name(), Unit.BYTES, 0);
  }

  /** Starts the clock and the display; a total of 0 means unknown. */
  Progress(
      PrintWriter out, PrintWriter err, boolean isTerminal, String work, Unit unit, long total) {
    this(out, err, isTerminal, work, unit, total, null, isTerminal ? TERMINAL_PAUSE : PLAIN_PAUSE);
  }

  private Progress(
      PrintWriter out,
      PrintWriter err,
      boolean isTerminal,
      String work,
      Unit unit,
      long total,
      @Nullable Supplier<String> text,
      Duration pause) {
    this.pause = pause;
    this.text = text == null ? this::text : text;
    this.out = out;
    this.err = err;
    this.isTerminal = isTerminal;
    this.work = work;
    this.unit = unit;
    this.total = total;
    Thread.ofVirtual().name("progress").start(this::show);
  }

  private void show() {
    try {
      while (!ended.await(pause.toNanos(), TimeUnit.NANOSECONDS)) {
        print();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized void print() {
    if (ended.getCount() > 0) {
      err.print(isTerminal ? CLEAR_LINE + text.get() : text.get() + System.lineSeparator());
      err.flush();
    }
  }

  synchronized void add(long more) {
    done += more;
  }

  synchronized void step(String now) {
    step = now;
  }

  synchronized void say(String line) {
    if (isTerminal) {
      err.print(CLEAR_LINE);
      err.flush();
    }
    out.println(Terminal.escaped(line));
    out.flush();
  }

  /** Prints a line to stderr, since stdout may be redirected to a file. */
  synchronized void note(String line) {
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
