package io.rafttsdb.node.ingest.exposition;

import io.rafttsdb.node.ingest.BadRequest;
import io.rafttsdb.node.text.EpochUnit;
import java.nio.charset.Charset;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The text formats that Prometheus scrapes. */
public enum ExpositionFormat {
  /** Versions 0.0.4 and 1.0.0: timestamps in milliseconds, no exemplars. */
  TEXT("text/plain", EpochUnit.MILLISECONDS),
  /** OpenMetrics 1.0: timestamps in seconds, exemplars, {@code # EOF} at the end. */
  OPEN_METRICS("application/openmetrics-text", EpochUnit.SECONDS);

  private static final Pattern CHARSET =
      Pattern.compile(";\\s*charset\\s*=\\s*\"?([^\\s;\"]+)", Pattern.CASE_INSENSITIVE);

  private final String media;
  private final EpochUnit unit;

  ExpositionFormat(String media, EpochUnit unit) {
    this.media = media;
    this.unit = unit;
  }

  public EpochUnit unit() {
    return unit;
  }

  /** The format for a Content-Type: {@link #TEXT} if that is missing, null if it is unsupported. */
  public static @Nullable ExpositionFormat of(@Nullable String contentType) {
    if (contentType == null || contentType.isBlank()) {
      return TEXT;
    }
    String media = contentType.split(";", 2)[0].trim().toLowerCase(Locale.ROOT);
    for (ExpositionFormat format : values()) {
      if (format.media.equals(media)) {
        return format;
      }
    }
    return null;
  }

  /** The charset of a Content-Type; null if it has none. */
  static @Nullable Charset charset(@Nullable String contentType) throws BadRequest {
    Matcher stated = CHARSET.matcher(contentType == null ? "" : contentType);
    if (!stated.find()) {
      return null;
    }
    try {
      return Charset.forName(stated.group(1));
    } catch (IllegalArgumentException e) {
      throw BadRequest.unsupported("expected a known charset, got " + contentType);
    }
  }
}
