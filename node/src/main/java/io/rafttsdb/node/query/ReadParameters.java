package io.rafttsdb.node.query;

import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.api.ReadToken;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.read.Consistency;
import io.rafttsdb.node.read.Demand;
import io.rafttsdb.promql.PromQl;
import io.rafttsdb.promql.ast.DurationText;
import io.rafttsdb.promql.ast.Expr.VectorSelector;
import io.rafttsdb.promql.ast.Modifiers;
import io.rafttsdb.promql.parse.ParseError;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.Selection;
import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Typed access to a request's parameters. An empty one counts as absent, as in Prometheus. */
public record ReadParameters(HttpRequest request) {

  static final String SELECTORS = "match[]";

  /** Earliest and latest time that Prometheus knows, as its clients send them. */
  private static final String EARLIEST = "-292273086-05-16T16:47:06Z";

  private static final String LATEST = "292277025-08-18T07:12:54.999999999Z";

  private static final Pattern NUMBER =
      Pattern.compile("[+-]?(\\d(_?\\d)*\\.?(\\d(_?\\d)*)?|\\.\\d(_?\\d)*)([eE][+-]?\\d{1,3})?");

  /** As Go parses it: the hour may have one digit, and the fraction may follow a comma. */
  private static final Pattern RFC_3339 =
      Pattern.compile(
          "(?<date>\\d{4}-\\d{2}-\\d{2})T(?<hour>\\d{1,2})(?<rest>:\\d{2}:\\d{2})"
              + "(?<fraction>[.,]\\d+)?(?<zone>Z|[+-]\\d{2}:\\d{2})");

  /** From this many seconds on, milliseconds overflow a long. */
  private static final double SECONDS_END = Long.MAX_VALUE / 1000.0;

  private static final double NANOS_PER_SECOND = 1e9;
  private static final long NANOS_PER_MS = 1_000_000;
  private static final int NANO_DIGITS = 9;
  private static final BigDecimal NANOS_MAX = BigDecimal.valueOf(Long.MAX_VALUE);
  private static final int TEXT_LENGTH_MAX = 64;

  /** Empty if the parameter is absent. */
  public String text(String name) {
    String value = request.parameter(name);
    return value == null ? "" : value;
  }

  /** Whether the client bypasses the cache, by VictoriaMetrics's parameter or by Cache-Control. */
  boolean bypassesCache() {
    String control = request.header("Cache-Control");
    return text("nocache").equals("1")
        || (control != null
            && control.toLowerCase(Locale.ROOT).matches(".*\\bno-(cache|store)\\b.*"));
  }

  Demand demand() throws ApiError {
    Consistency consistency = Consistency.of(text("consistency"));
    Duration stalenessMax = optionalDuration("max_staleness");
    if (stalenessMax != null && consistency != Consistency.STALE) {
      throw ApiError.badParameter("max_staleness", "requires consistency=stale");
    }
    if (stalenessMax != null && stalenessMax.isNegative()) {
      throw ApiError.badParameter("max_staleness", "expected 0 or more");
    }
    String token = request.header(ReadToken.HEADER);
    return new Demand(
        consistency, stalenessMax, token == null ? "" : token.trim(), request.userLabel());
  }

  /** Milliseconds since 1970. */
  long timeMs(String name) throws ApiError {
    return parsed(name, ReadParameters::parseTimeMs, "");
  }

  /** Milliseconds since 1970, or {@code absentMs} if the parameter is absent. */
  public long timeMs(String name, long absentMs) throws ApiError {
    String errorPrefix = "invalid time value for '" + name + "': ";
    return text(name).isEmpty() ? absentMs : parsed(name, ReadParameters::parseTimeMs, errorPrefix);
  }

  Duration duration(String name) throws ApiError {
    return parsed(name, ReadParameters::parseDuration, "");
  }

  private <T> T parsed(String name, Function<String, T> parser, String errorPrefix)
      throws ApiError {
    try {
      return parser.apply(text(name));
    } catch (IllegalArgumentException e) {
      throw ApiError.badParameter(name, errorPrefix + e.getMessage());
    }
  }

  @Nullable Duration optionalDuration(String name) throws ApiError {
    return text(name).isEmpty() ? null : duration(name);
  }

  /** An integer, or {@code absent}; {@code invalid} gives the error for any other text. */
  public long number(String name, long absent, Function<String, ApiError> invalid) throws ApiError {
    String text = text(name);
    try {
      return text.isEmpty() ? absent : Long.parseLong(text);
    } catch (NumberFormatException e) {
      throw invalid.apply(text);
    }
  }

  /** An integer of any sign, or -1 if the parameter is absent. */
  long number(String name) throws ApiError {
    return number(name, -1, _ -> ApiError.badData(name + " must be a number"));
  }

  /** Maximum number of results. A limit of 0 is none, and becomes Integer.MAX_VALUE. */
  public int limit() throws ApiError {
    long limit =
        number(
            "limit",
            0,
            text ->
                ApiError.badParameter("limit", "expected a whole number, got \"" + text + "\""));
    if (limit < 0) {
      throw ApiError.badParameter("limit", "limit must be non-negative");
    }
    return limit == 0 ? Integer.MAX_VALUE : (int) Math.min(limit, Integer.MAX_VALUE);
  }

  /** The distinct selectors of {@code match[]}. They stay charged. */
  public List<List<Matcher>> matcherSets(PromQl engine, RequestBudget budget) throws ApiError {
    return matcherSets(engine, SELECTORS, budget);
  }

  List<List<Matcher>> matcherSets(PromQl engine, String name, RequestBudget budget)
      throws ApiError {
    Set<List<Matcher>> sets = new LinkedHashSet<>();
    for (String selector : distinctValues(name)) {
      try {
        sets.add(selector(engine, selector, budget));
      } catch (ParseError | IllegalArgumentException e) {
        throw ApiError.badParameter(name, e.getMessage());
      }
    }
    return List.copyOf(sets);
  }

  Set<String> distinctValues(String name) {
    return new LinkedHashSet<>(request.parameterValues(name));
  }

  /** One selection per matcher set; without any set, one of all series. */
  static List<Selection> selections(List<List<Matcher>> matcherSets, long startMs, long endMs) {
    if (matcherSets.isEmpty()) {
      return List.of(new Selection(List.of(), startMs, endMs));
    }
    return matcherSets.stream().map(set -> new Selection(set, startMs, endMs)).toList();
  }

  /** Parses a series selector into its matchers; throws for any other expression. */
  static List<Matcher> selector(PromQl engine, String text, RequestBudget budget) {
    budget.checkDeadline();
    if (engine.parse(text, budget) instanceof VectorSelector vector
        && vector.modifiers().equals(Modifiers.NONE)) {
      return vector.matchers();
    }
    throw new IllegalArgumentException(
        "expected a series selector such as up{job=\"node\"}, got " + text);
  }

  /** Parses Unix seconds or RFC 3339 into milliseconds; errors use Prometheus's wording. */
  private static long parseTimeMs(String text) {
    if (isNumber(text)) {
      return ofSeconds(text);
    }
    return switch (text) {
      case EARLIEST -> -Long.MAX_VALUE;
      case LATEST -> Long.MAX_VALUE;
      default -> rfc3339(text);
    };
  }

  /** Rounds in the same steps as Prometheus, so that both get the same millisecond. */
  private static long ofSeconds(String text) {
    double seconds = Double.parseDouble(text.replace("_", ""));
    if (!(Math.abs(seconds) < SECONDS_END)) {
      throw notATime(text);
    }
    double whole = seconds < 0 ? Math.ceil(seconds) : Math.floor(seconds);
    double ms = Math.abs(seconds - whole) * 1000;
    double rounded = Math.floor(ms) + (ms - Math.floor(ms) >= 0.5 ? 1 : 0);
    long nanos = (long) (Math.copySign(rounded / 1000, seconds) * NANOS_PER_SECOND);
    return Math.addExact(((long) whole) * 1000, Math.floorDiv(nanos, NANOS_PER_MS));
  }

  private static long rfc3339(String text) {
    var parts = RFC_3339.matcher(text);
    if (!parts.matches()) {
      throw notATime(text);
    }
    String fraction = parts.group("fraction") == null ? "" : parts.group("fraction").substring(1);
    String known = fraction.substring(0, Math.min(fraction.length(), NANO_DIGITS));
    try {
      return OffsetDateTime.parse(
              parts.group("date")
                  + (parts.group("hour").length() == 1 ? "T0" : "T")
                  + parts.group("hour")
                  + parts.group("rest")
                  + (known.isEmpty() ? "" : "." + known)
                  + parts.group("zone"))
          .toInstant()
          .toEpochMilli();
    } catch (DateTimeException | ArithmeticException e) {
      throw notATime(text);
    }
  }

  private static IllegalArgumentException notATime(String text) {
    return new IllegalArgumentException("cannot parse \"" + text + "\" to a valid timestamp");
  }

  /** Parses seconds or a duration such as {@code 1h30m}; errors use Prometheus's wording. */
  static Duration parseDuration(String text) {
    if (isNumber(text)) {
      BigDecimal nanos = new BigDecimal(text.replace("_", "")).movePointRight(9);
      if (nanos.abs().compareTo(NANOS_MAX) > 0) {
        throw new IllegalArgumentException(
            "cannot parse \"" + text + "\" to a valid duration. It overflows int64");
      }
      return Duration.ofNanos(nanos.longValue());
    }
    try {
      return Duration.ofMillis(DurationText.parseMs(text));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("cannot parse \"" + text + "\" to a valid duration", e);
    }
  }

  private static boolean isNumber(String text) {
    return text.length() <= TEXT_LENGTH_MAX && NUMBER.matcher(text).matches();
  }
}
