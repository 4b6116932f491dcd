package io.rafttsdb.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rafttsdb.raft.schedule.ShardLogContext;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class LogLinesTest {

  private final LoggerContext context = new LoggerContext();

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "plain",
        "\"}, {\"level\":\"ERROR\"",
        "back\\slash\\",
        "two\nlines\r\n\tand a tab",
        "\u0000\u001b[31mred\u007f",
        "Zürich, 東京, \ud83d\ude80",
        "{} %d ${HOME}"
      })
  void anyTextIsOneLineAndComesBackAsItWas(String text) throws Exception {
    String line = line("json", text, null);

    assertThat(line).endsWith("}\n").containsOnlyOnce("\n").doesNotContain("\r", "\u001b");
    assertThat(fields(line))
        .isEqualTo(
            Map.of(
                "time",
                "2026-12-22T01:02:03.040Z",
                "level",
                "WARN",
                "logger",
                "io.rafttsdb.Some",
                "thread",
                "a \"thread\"",
                "shard",
                "3",
                "message",
                text));
  }

  @ParameterizedTest
  @ValueSource(strings = {"text", "json"})
  void noLineHasThePasswordOfAUrl(String format) {
    assertThat(line(format, "failed: http://u:Qx7/Lm2@am", new IOException("s3://u:Qx7@bucket")))
        .contains("failed: http://xxx@am")
        .doesNotContain("Qx7");
  }

  @Test
  void anUnpairedSurrogateDoesNotCorruptTheLine() throws Exception {
    String line = line("json", "a\ud83db", null);

    assertThat(fields(line)).containsEntry("message", "a?b");
  }

  @Test
  void anErrorHasItsStackAndItsCauseInTheSameLine() throws Exception {
    Exception failure = new IOException("disk \"a\"\nis gone", new IllegalStateException("cause"));

    String line = line("JSON", "failed", failure);

    assertThat(line).containsOnlyOnce("\n");
    assertThat(fields(line).get("error"))
        .startsWith("java.io.IOException: disk \"a\"\nis gone\n\tat " + getClass().getName())
        .contains("Caused by: java.lang.IllegalStateException: cause");
  }

  @Test
  void anUnknownFormatIsReportedAndFallsBackToText() {
    assertThat(line("yaml", "a text", null)).isEqualTo("WARN a text\n");
    assertThat(LogLines.mistake("yaml"))
        .contains("RAFT_TSDB_LOG_FORMAT", "\"yaml\"", "expected json or text");
    assertThat(LogLines.mistake("Json")).isNull();
    assertThat(LogLines.mistake(null)).isNull();
  }

  private String line(String format, String message, @Nullable Throwable failure) {
    LogLines lines = new LogLines();
    lines.setContext(context);
    lines.setPattern("%level %msg%n");
    lines.setFormat(format);
    lines.setFrames("30");
    lines.start();
    LoggingEvent event =
        new LoggingEvent(
            "", context.getLogger("io.rafttsdb.Some$Nested"), Level.WARN, message, failure, null);
    event.setMDCPropertyMap(Map.of(ShardLogContext.KEY, "3"));
    event.setThreadName("a \"thread\"");
    event.setInstant(java.time.Instant.parse("2026-12-22T01:02:03.040Z"));
    return new String(lines.encode(event), UTF_8);
  }

  private static Map<String, String> fields(String line) throws IOException {
    return new ObjectMapper().readerForMapOf(String.class).readValue(line);
  }
}
