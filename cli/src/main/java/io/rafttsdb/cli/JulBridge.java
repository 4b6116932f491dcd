package io.rafttsdb.cli;

import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogManager;
import java.util.logging.LogRecord;
import java.util.logging.SimpleFormatter;
import org.slf4j.LoggerFactory;

/** Forwards java.util.logging, which gRPC and other libraries use, to SLF4J. */
final class JulBridge extends Handler {

  private final SimpleFormatter formatter = new SimpleFormatter();

  private JulBridge() {}

  /** Replaces the JDK's default handlers. */
  static void handOn() {
    LogManager.getLogManager().reset();
    java.util.logging.Logger.getLogger("").addHandler(new JulBridge());
  }

  @Override
  public void publish(LogRecord line) {
    String name = line.getLoggerName() == null ? "" : line.getLoggerName();
    org.slf4j.event.Level level = levelOf(line.getLevel());
    LoggerFactory.getLogger(name)
        .atLevel(level)
        .setCause(line.getThrown())
        .log(formatter.formatMessage(line));
  }

  private static org.slf4j.event.Level levelOf(Level level) {
    if (level.intValue() >= Level.SEVERE.intValue()) {
      return org.slf4j.event.Level.ERROR;
    }
    if (level.intValue() >= Level.WARNING.intValue()) {
      return org.slf4j.event.Level.WARN;
    }
    return level.intValue() >= Level.INFO.intValue()
        ? org.slf4j.event.Level.INFO
        : org.slf4j.event.Level.DEBUG;
  }

  @Override
  public void flush() {}

  @Override
  public void close() {}
}
