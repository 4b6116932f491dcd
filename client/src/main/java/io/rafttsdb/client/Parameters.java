package io.rafttsdb.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.math.BigDecimal;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.time.Instant;

/** Parameters of a request, for a form body or a query string. For one thread. */
final class Parameters {

  private final StringBuilder text = new StringBuilder();

  Parameters add(String name, String value) {
    text.append(text.isEmpty() ? "" : "&")
        .append(URLEncoder.encode(name, UTF_8))
        .append('=')
        .append(URLEncoder.encode(value, UTF_8));
    return this;
  }

  /** Encoded as seconds. */
  Parameters add(String name, Instant time) {
    return addMillis(name, time.toEpochMilli());
  }

  /** Encoded as seconds. */
  Parameters addMillis(String name, long milliseconds) {
    return add(name, BigDecimal.valueOf(milliseconds, 3).toPlainString());
  }

  Parameters add(ReadOptions options) {
    add("consistency", options.consistency().parameter());
    options
        .maxStaleness()
        .ifPresent(age -> addMillis("max_staleness", Durations.capped(age).toMillis()));
    return this;
  }

  Parameters copy() {
    Parameters copy = new Parameters();
    copy.text.append(text);
    return copy;
  }

  /** A POST with these parameters as its form. */
  HttpRequest.Builder postTo(URI address) {
    return HttpRequest.newBuilder(address)
        .header("Content-Type", "application/x-www-form-urlencoded")
        .POST(BodyPublishers.ofString(toString()));
  }

  @Override
  public String toString() {
    return text.toString();
  }
}
