package io.rafttsdb.cli;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;

/** Limits the lines per logger and time window, and counts the dropped ones. Thread-safe. */
public final class LogThrottle extends TurboFilter {

  private final LongSupplier nanoTime;
  private final Map<String, Window> windows = new ConcurrentHashMap<>();
  private String prefix = "";
  private int lines = Integer.MAX_VALUE;
  private long windowNanos;

  /** Used by logback. */
  public LogThrottle() {
    this(System::nanoTime);
  }

  LogThrottle(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  public void setPrefix(String prefix) {
    this.prefix = prefix;
  }

  public void setLines(int lines) {
    this.lines = lines;
  }

  public void setSeconds(int seconds) {
    this.windowNanos = TimeUnit.SECONDS.toNanos(seconds);
  }

  @Override
  public FilterReply decide(
      @Nullable Marker marker,
      Logger logger,
      Level level,
      @Nullable String format,
      Object @Nullable [] arguments,
      @Nullable Throwable thrown) {
    // Also called for lines below the logger's level, and by isWarnEnabled() with no format.
    if (format == null
        || !logger.getName().startsWith(prefix)
        || !level.isGreaterOrEqual(logger.getEffectiveLevel())) {
      return FilterReply.NEUTRAL;
    }
    Window window = windows.computeIfAbsent(logger.getName(), name -> new Window());
    long lost = window.take(nanoTime.getAsLong());
    if (lost > 0) {
      LoggerFactory.getLogger(LogThrottle.class)
          .warn("suppressed {} more log lines from {} (rate limit)", lost, logger.getName());
    }
    return lost < 0 ? FilterReply.DENY : FilterReply.NEUTRAL;
  }

  private final class Window {
    private long startNanos = nanoTime.getAsLong();
    private int printed;
    private long lost;

    /**
     * Counts a line. Returns -1 to drop it; otherwise the number of drops to report from the
     * previous window.
     */
    synchronized long take(long now) {
      long toReport = 0;
      if (now - startNanos >= windowNanos) {
        startNanos = now;
        printed = 0;
        toReport = lost;
        lost = 0;
      }
      if (printed < lines) {
        printed++;
        return toReport;
      }
      lost++;
      return -1;
    }
  }
}
