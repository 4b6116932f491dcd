package io.rafttsdb.cli.command;

import static java.util.Objects.requireNonNullElse;

import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.node.config.BackupEncoding;
import io.rafttsdb.node.config.PrometheusDuration;
import io.rafttsdb.node.text.Passwords;
import io.rafttsdb.storage.api.BlockEncoding;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Converters for time, duration and URL arguments; docs/command-line.md lists the forms. */
public final class ArgumentTypes {

  private ArgumentTypes() {}

  public static CommandLine register(CommandLine program, InstantSource clock) {
    return program
        .registerConverter(Instant.class, new TimeConverter(clock))
        .registerConverter(Since.class, text -> Since.parse(text, clock))
        .registerConverter(Duration.class, ArgumentTypes::positiveDuration)
        .registerConverter(BlockEncoding.class, BlockEncoding::parse)
        .registerConverter(BackupEncoding.class, BackupEncoding::parse)
        .registerConverter(URI.class, new UrlConverter());
  }

  private static Duration positiveDuration(String text) {
    Duration duration = new DurationConverter().convert(text);
    if (duration.isZero()) {
      throw new TypeConversionException("expected more than 0, got " + text);
    }
    return duration;
  }

  /** A time, or a bare duration that means so long ago. */
  public record Since(Instant time) {
    static Since parse(String text, InstantSource clock) {
      return new Since(
          text.matches("(\\d+[a-z]+)+")
              ? clock.instant().minus(new DurationConverter().convert(text))
              : new TimeConverter(clock).convert(text));
    }
  }

  /** Accepts zero, unlike the default converter for durations. */
  public static final class DurationConverter implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      try {
        return PrometheusDuration.parse(text);
      } catch (IllegalArgumentException e) {
        throw new TypeConversionException(String.valueOf(e.getMessage()));
      }
    }
  }

  /** Parses times such as {@code 2026-01-31 12:00} or {@code 2 hours ago}; UTC by default. */
  public record TimeConverter(InstantSource clock) implements ITypeConverter<Instant> {

    public static final String FORMS =
        "2026-01-31T12:00:00Z, '2026-01-31 12:00' (UTC), yesterday, '2h ago'";

    private static final String EXPECTED = "a time such as " + FORMS + " or seconds since 1970";
    private static final Pattern NUMBER = Pattern.compile("\\d{1,15}(\\.\\d+)?");

    private static final Pattern AGO =
        Pattern.compile("(?:now)?\\s*-\\s*(?<before>.+)|(?<ago>.+?)\\s+ago");

    private static final Pattern DAY_AND_TIME =
        Pattern.compile(
            "(?<day>\\d{4}-\\d\\d-\\d\\d|today|yesterday)"
                + "(?:(?:t|\\s+)(?<time>\\d{1,2}:\\d\\d(?::\\d\\d(?:[.,]\\d{1,9})?)?))?"
                + "\\s*(?<zone>z|utc|[-+]\\d\\d:\\d\\d)?");

    /** Year 5138 in seconds: numbers from here on are read as milliseconds. */
    private static final double SECONDS_MAX = 1e11;

    @Override
    public Instant convert(String written) {
      String text = written.strip().toLowerCase(Locale.ROOT);
      try {
        if (NUMBER.matcher(text).matches()) {
          double number = Double.parseDouble(text);
          return Instant.ofEpochMilli(Math.round(number < SECONDS_MAX ? number * 1000 : number));
        }
        Matcher ago = AGO.matcher(text);
        if (text.equals("now") || ago.matches()) {
          return text.equals("now") ? clock.instant() : before(ago);
        }
        Matcher day = DAY_AND_TIME.matcher(text);
        if (day.matches()) {
          return time(day);
        }
      } catch (DateTimeException | ArithmeticException | IllegalArgumentException e) {
        throw wrong(EXPECTED, written, e);
      }
      throw wrong(EXPECTED, written, null);
    }

    private Instant before(Matcher ago) {
      String duration = ago.group("before") == null ? ago.group("ago") : ago.group("before");
      return clock.instant().minus(PrometheusDuration.parse(duration));
    }

    private Instant time(Matcher parts) {
      LocalDate today = LocalDate.ofInstant(clock.instant(), ZoneOffset.UTC);
      LocalDate day =
          switch (parts.group("day")) {
            case "today" -> today;
            case "yesterday" -> today.minus(1, ChronoUnit.DAYS);
            default -> LocalDate.parse(parts.group("day"));
          };
      String time = parts.group("time") == null ? "00:00" : parts.group("time").replace(',', '.');
      String zone = parts.group("zone");
      return day.atTime(LocalTime.parse(time.indexOf(':') == 1 ? "0" + time : time))
          .toInstant(
              zone == null || zone.equals("utc")
                  ? ZoneOffset.UTC
                  : ZoneOffset.of(zone.toUpperCase(Locale.ROOT)));
    }
  }

  private static TypeConversionException wrong(
      String expected, String written, @Nullable Exception cause) {
    TypeConversionException wrong =
        new TypeConversionException("expected " + expected + ", got \"" + written + "\"");
    wrong.initCause(cause);
    return wrong;
  }

  /**
   * {@code http://HOST:PORT}, {@code HOST:PORT} or {@code HOST}; the path of a proxy's prefix is
   * kept.
   */
  public static final class UrlConverter implements ITypeConverter<URI> {

    private static final String EXPECTED = "a node address such as http://HOST:PORT or HOST:PORT";
    private static final int PORT_DEFAULT = 9090;
    private static final int PORT_MAX = 65535;

    /** Catches a bare port, which Java would read as an IP address (9090 as 0.0.35.130). */
    private static final Pattern DIGITS = Pattern.compile("[0-9.]+");

    private static final Pattern IP_NUMBER = Pattern.compile("\\d{1,3}(\\.\\d{1,3}){3}");

    private static final Pattern FORM =
        Pattern.compile(
            "(?:(?<scheme>https?)://)?(?<host>\\[[0-9a-f:.]+]|[^\\s/:?#@\\[\\]]*)"
                + "(?::(?<port>\\d{1,5}))?(?<path>/[^?#]*)?(?:[?#].*)?",
            Pattern.CASE_INSENSITIVE);

    @Override
    public URI convert(String written) {
      Matcher parts = FORM.matcher(written.strip());
      if (!parts.matches()) {
        throw wrong(EXPECTED, Passwords.hiddenInAddress(written), null);
      }
      String scheme = parts.group("scheme");
      String port = parts.group("port");
      String host = parts.group("host");
      boolean isNothing = host.isEmpty() && (scheme != null || port == null);
      if (isNothing || (DIGITS.matcher(host).matches() && !IP_NUMBER.matcher(host).matches())) {
        throw wrong(EXPECTED, written, null);
      }
      if (host.indexOf('_') >= 0) {
        throw new TypeConversionException(
            "\""
                + host
                + "\" is not a valid host name because it has an underscore: use another name"
                + " or the IP address");
      }
      int number = port == null ? scheme == null ? PORT_DEFAULT : -1 : Integer.parseInt(port);
      String protocol = scheme == null ? "http" : scheme.toLowerCase(Locale.ROOT);
      String name = host.isEmpty() ? "127.0.0.1" : host; // ":9090", as in a listen address
      try {
        URI url = new URI(protocol, null, name, number, null, null, null);
        if (url.getHost() == null || number == 0 || number > PORT_MAX) {
          throw wrong(EXPECTED, written, null);
        }
        String top =
            ClientOptions.resolve(new URI(url + requireNonNullElse(parts.group("path"), "")), "/")
                .toString();
        return new URI(top.substring(0, top.length() - 1));
      } catch (URISyntaxException e) {
        throw wrong(EXPECTED, written, e);
      }
    }
  }

  /** Addresses of one cluster. */
  record Urls(List<URI> all) {}

  /** Separated by commas. Those in the query of a pasted link separate nothing. */
  static final class UrlsConverter implements ITypeConverter<Urls> {
    @Override
    public Urls convert(String written) {
      List<URI> all =
          Stream.of(written.replaceFirst("(?s)(?<=.)[?#].*", "").split(",", -1))
              .map(new UrlConverter()::convert)
              .toList();
      if (all.stream().map(URI::getScheme).distinct().count() > 1) {
        throw new TypeConversionException(
            "expected https:// before all addresses or before none, got " + written);
      }
      return new Urls(all);
    }
  }
}
