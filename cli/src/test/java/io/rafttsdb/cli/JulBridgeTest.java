package io.rafttsdb.cli;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.logging.LogRecord;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

final class JulBridgeTest {

  private static final String NAME = "org.apache.ratis.thirdparty.io.grpc.netty.Test";

  @Test
  void jdkLogRecordsAreBridged() {
    Logger logger = (Logger) LoggerFactory.getLogger(NAME);
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.start();
    logger.addAppender(lines);
    logger.setLevel(Level.WARN);
    logger.setAdditive(false);
    JulBridge.handOn();
    LogRecord failure = new LogRecord(java.util.logging.Level.WARNING, "stream {0} failed");
    failure.setParameters(new Object[] {7});
    failure.setThrown(new IllegalStateException("closed"));

    failure.setLoggerName(NAME);

    java.util.logging.Logger theirs = java.util.logging.Logger.getLogger(NAME);
    theirs.log(failure);
    theirs.info("every connection says this");

    assertThat(lines.list)
        .singleElement()
        .satisfies(line -> {
          assertThat(line.getLevel()).isEqualTo(Level.WARN);
          assertThat(line.getFormattedMessage()).isEqualTo("stream 7 failed");
          assertThat(line.getThrowableProxy().getMessage()).isEqualTo("closed");
        });
  }
}
