package io.rafttsdb.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.pattern.ThrowableProxyConverter;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.OutputStreamAppender;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.rafttsdb.node.text.Passwords;
import io.rafttsdb.raft.schedule.ShardLogContext;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Encodes log lines as text or, for log collectors, as JSON. Set up by logback.xml; thread-safe.
 */
public final class LogLines extends PatternLayoutEncoder {

  /** The environment variable that selects the format. */
  private static final String FORMAT = "RAFT_TSDB_LOG_FORMAT";

  private static final int KEPT_MAX = 1000;
  private static final int KEPT_BYTES_MAX = 3000;
  private static final String JSON = "json";
  private static final String TEXT = "text";
  private static final Pattern NESTED_CLASS = Pattern.compile("[$].*");
  private static final JsonFactory FACTORY = new JsonFactory();
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSX", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  private final ThrowableProxyConverter stacks = new ThrowableProxyConverter();
  private String format = TEXT;
  private final Deque<String> kept = new ArrayDeque<>(); // guarded by itself

  /** A warning if the chosen format is unknown; otherwise null. */
  static @Nullable String mistake(@Nullable String chosen) {
    return chosen == null
            || chosen.isEmpty()
            || chosen.equalsIgnoreCase(TEXT)
            || chosen.equalsIgnoreCase(JSON)
        ? null
        : FORMAT + " is \"" + chosen + "\", expected json or text; logging as text";
  }

  static @Nullable String mistake() {
    return mistake(System.getenv(FORMAT));
  }

  /** Anything but {@code json} means text: a typo must not turn off logging. */
  public void setFormat(String format) {
    this.format = format;
  }

  /** The depth of stack traces, as the option of logback's {@code %ex}. */
  public void setFrames(String frames) {
    stacks.setOptionList(List.of(frames));
  }

  @Override
  public void start() {
    stacks.start();
    super.start();
  }

  @Override
  public byte[] encode(ILoggingEvent event) {
    String text = format.equalsIgnoreCase(JSON) ? json(event) : getLayout().doLayout(event);
    // Lines quote queries, labels and the errors of libraries, any of which may hold a URL.
    byte[] line = Passwords.hiddenInText(text).getBytes(UTF_8);
    synchronized (kept) {
      kept.addLast(
          new String(line, 0, Math.min(line.length, KEPT_BYTES_MAX), UTF_8).stripTrailing());
      if (kept.size() > KEPT_MAX) {
        kept.removeFirst();
      }
    }
    return line;
  }

  /** The last lines that this process has logged. */
  static String recent() {
    if (LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME) instanceof Logger root
        && root.getAppender("console") instanceof OutputStreamAppender<?> console
        && console.getEncoder() instanceof LogLines lines) {
      synchronized (lines.kept) {
        return String.join("\n", lines.kept);
      }
    }
    return "this process has a logging configuration of its own, and does not keep its lines";
  }

  private String json(ILoggingEvent event) {
    // Goes through a String: a lone surrogate, which a client may have sent, becomes a question
    // mark there, whereas a byte generator would throw.
    StringWriter line = new StringWriter();
    try (JsonGenerator json = FACTORY.createGenerator(line)) {
      json.writeStartObject();
      json.writeStringField("time", TIME.format(Instant.ofEpochMilli(event.getTimeStamp())));
      json.writeStringField("level", event.getLevel().toString());
      json.writeStringField("logger", NESTED_CLASS.matcher(event.getLoggerName()).replaceFirst(""));
      json.writeStringField("thread", event.getThreadName());
      String shard = event.getMDCPropertyMap().get(ShardLogContext.KEY);
      if (shard != null) {
        json.writeStringField(ShardLogContext.KEY, shard);
      }
      json.writeStringField("message", event.getFormattedMessage());
      if (event.getThrowableProxy() != null) {
        json.writeStringField("error", stacks.convert(event).stripTrailing());
      }
      json.writeEndObject();
    } catch (IOException e) {
      throw new UncheckedIOException("internal error while formatting a log line", e);
    }
    return line.append('\n').toString();
  }
}
