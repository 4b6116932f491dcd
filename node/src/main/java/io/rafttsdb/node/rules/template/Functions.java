package io.rafttsdb.node.rules.template;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Map.entry;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import io.rafttsdb.node.rules.template.AlertValues.Sample;
import io.rafttsdb.node.rules.template.GoTime.GoDuration;
import io.rafttsdb.node.rules.template.StringFunctions.HostPort;
import io.rafttsdb.node.rules.template.Values.Arguments;
import io.rafttsdb.node.rules.template.Values.Nil;
import io.rafttsdb.promql.ast.DurationText;
import io.rafttsdb.storage.api.Refusal;
import io.rafttsdb.storage.regex.RegexInput;
import io.rafttsdb.storage.regex.RegexTemplate;
import java.net.URI;
import java.net.URLEncoder;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Go's and Prometheus's template functions. They throw IllegalArgumentException for bad arguments.
 * {@code and} and {@code or} are in {@link Expansion}, because they short-circuit.
 */
final class Functions {

  private static final int ANY = Integer.MAX_VALUE;

  private static final Map<String, Function> ALL =
      Map.ofEntries(
          entry("and", new Function(1, ANY, _ -> Nil.NIL)),
          entry("or", new Function(1, ANY, _ -> Nil.NIL)),
          entry("not", new Function(1, 1, call -> !Values.isTrue(call.any(0)))),
          entry("len", new Function(1, 1, call -> Values.length(call.any(0)))),
          entry("index", new Function(1, ANY, Functions::index)),
          entry("slice", new Function(1, 3, Functions::slice)),
          entry("print", new Function(0, ANY, call -> Format.print(call.values()))),
          entry("println", new Function(0, ANY, call -> Format.println(call.values()))),
          entry(
              "printf",
              new Function(1, ANY, call -> Format.printf(call.text(0), call.valuesFrom(1)))),
          entry("html", new Function(0, ANY, call -> StringFunctions.html(joined(call)))),
          entry("js", new Function(0, ANY, call -> StringFunctions.javaScript(joined(call)))),
          entry("urlquery", new Function(0, ANY, call -> query(joined(call)))),
          entry("eq", new Function(2, ANY, Functions::isAnyEqual)),
          entry("ne", new Function(2, 2, call -> !Values.equal(call.any(0), call.any(1)))),
          entry("lt", new Function(2, 2, call -> Values.less(call.any(0), call.any(1)))),
          entry("le", new Function(2, 2, call -> Values.lessOrEqual(call.any(0), call.any(1)))),
          entry(
              "gt", // as in Go, true for NaN
              new Function(2, 2, call -> !Values.lessOrEqual(call.any(0), call.any(1)))),
          entry("ge", new Function(2, 2, call -> !Values.less(call.any(0), call.any(1)))),
          entry("query", new Function(1, 1, call -> call.alert().queries().query(call.text(0)))),
          entry("first", new Function(1, 1, Functions::first)),
          entry("label", new Function(2, 2, call -> call.sample(1).label(call.text(0)))),
          entry("value", new Function(1, 1, call -> call.sample(0).value())),
          entry("strvalue", new Function(1, 1, call -> call.sample(0).label("__value__"))),
          entry("sortByLabel", new Function(2, 2, Functions::sortByLabel)),
          entry("humanize", new Function(1, 1, call -> Humanized.decimal(call.number(0)))),
          entry("humanize1024", new Function(1, 1, call -> Humanized.binary(call.number(0)))),
          entry("humanizeDuration", new Function(1, 1, call -> Humanized.duration(call.number(0)))),
          entry(
              "humanizePercentage",
              new Function(1, 1, call -> Humanized.percentage(call.number(0)))),
          entry(
              "humanizeTimestamp", new Function(1, 1, call -> Humanized.timestamp(call.number(0)))),
          entry("toTime", new Function(1, 1, call -> GoTime.ofSeconds(call.number(0)))),
          entry("toDuration", new Function(1, 1, call -> GoDuration.ofSeconds(call.number(0)))),
          entry("now", new Function(0, 0, call -> call.alert().timeMs() / 1000.0)),
          entry("parseDuration", new Function(1, 1, call -> seconds(call.text(0)))),
          entry("title", new Function(1, 1, call -> StringFunctions.title(call.text(0)))),
          entry("toUpper", new Function(1, 1, call -> StringFunctions.upper(call.text(0)))),
          entry("toLower", new Function(1, 1, call -> StringFunctions.lower(call.text(0)))),
          entry("match", new Function(2, 2, call -> matcher(call, call.regex(0), 1).find())),
          entry("reReplaceAll", new Function(3, 3, call -> replaceAll(call, call.regex(0)))),
          entry("graphLink", new Function(1, 1, call -> link(call.text(0), 0))),
          entry("tableLink", new Function(1, 1, call -> link(call.text(0), 1))),
          entry("args", new Function(0, ANY, call -> Arguments.of(call.values()))),
          entry("safeHtml", new Function(1, 1, call -> call.text(0))),
          entry("externalURL", new Function(0, 0, call -> call.alert().externalUrl())),
          entry("pathPrefix", new Function(0, 0, call -> path(call.alert().externalUrl()))),
          entry("stripPort", new Function(1, 1, call -> HostPort.of(call.text(0)).host())),
          entry("stripDomain", new Function(1, 1, call -> HostPort.withoutDomain(call.text(0)))),
          entry("urlQueryEscape", new Function(1, 1, call -> query(call.text(0)))));

  private Functions() {}

  private interface Body {
    Object apply(Call call);
  }

  private record Function(int argumentsMin, int argumentsMax, Body body) {}

  /** The arguments of a call, with typed accessors. */
  record Call(AlertValues alert, Regexes regexes, List<Object> values) {

    Object any(int index) {
      return values.get(index);
    }

    List<Object> valuesFrom(int index) {
      return values.subList(index, values.size());
    }

    String text(int index) {
      if (values.get(index) instanceof String text) {
        return text;
      }
      throw wrong(index, "a string");
    }

    Pattern regex(int index) {
      return regexes.of(text(index));
    }

    /** A number, a duration in seconds, or a numeric string. */
    double number(int index) {
      return switch (values.get(index)) {
        case Double number -> number;
        case Long number -> number.doubleValue();
        case GoDuration duration -> duration.seconds();
        case String text when Values.parseFloat(text) instanceof Double number -> number;
        default -> throw wrong(index, "a number");
      };
    }

    Sample sample(int index) {
      if (values.get(index) instanceof Sample sample) {
        return sample;
      }
      throw wrong(index, "a sample");
    }

    @SuppressWarnings(
        "unchecked") // templates have no other lists, and a copy would cost each alert
    List<Sample> samples(int index) {
      if (values.get(index) instanceof List<?> list) {
        return (List<Sample>) list;
      }
      throw wrong(index, "the result of a query");
    }

    private IllegalArgumentException wrong(int index, String expected) {
      Object value = values.get(index);
      String shown = value instanceof String text ? " \"" + text + "\"" : "";
      return new IllegalArgumentException(
          "expected " + expected + ", got a " + Values.type(value) + shown);
    }
  }

  /** Why a template can't call a function of this name; empty if it can. */
  static Optional<Refusal> refusal(String name) {
    return switch (name) {
      case "tmpl" ->
          Refusal.because(
              "is for console templates only, as in Prometheus: use {{template \"name\" .}}");
      case "call" -> Refusal.because("is not supported");
      default -> ALL.containsKey(name) ? Optional.empty() : Refusal.because("is not defined");
    };
  }

  static Object call(String name, Call call) {
    Function function = ALL.get(name);
    int count = call.values().size();
    if (function == null || count < function.argumentsMin || count > function.argumentsMax) {
      throw new IllegalArgumentException("wrong number of arguments: " + count);
    }
    return function.body.apply(call);
  }

  private static String joined(Call call) {
    return Format.print(call.values());
  }

  private static Object index(Call call) {
    Object element = call.any(0);
    for (Object key : call.valuesFrom(1)) {
      element = Values.element(element, key);
    }
    return element;
  }

  private static Object slice(Call call) {
    long length = Values.length(call.any(0));
    int[] ends = {0, (int) length};
    for (int i = 1; i < call.values().size(); i++) {
      if (!(call.any(i) instanceof Long end)) {
        throw new IllegalArgumentException("expected whole numbers to cut at");
      }
      ends[i - 1] = Values.checkIndex(end, length + 1);
    }
    if (ends[0] > ends[1]) {
      throw new IllegalArgumentException("can't cut from " + ends[0] + " to " + ends[1]);
    }
    return Values.slice(call.any(0), ends[0], ends[1]);
  }

  private static Object isAnyEqual(Call call) {
    boolean found = false;
    for (Object other : call.valuesFrom(1)) {
      found |= Values.equal(call.any(0), other);
    }
    return found;
  }

  private static Object first(Call call) {
    List<Sample> samples = call.samples(0);
    if (samples.isEmpty()) {
      throw new IllegalArgumentException("the query found nothing");
    }
    return samples.getFirst();
  }

  private static Object sortByLabel(Call call) {
    String name = call.text(0);
    return call.alert().queries().sorted(call.samples(1), name);
  }

  private static double seconds(String duration) {
    boolean negative = duration.startsWith("-");
    return DurationText.parseMs(negative ? duration.substring(1) : duration)
        / (negative ? -1000.0 : 1000.0);
  }

  private static Matcher matcher(Call call, Pattern pattern, int argument) {
    return pattern.matcher(
        RegexInput.of(call.text(argument), call.alert().budget()::checkDeadline));
  }

  private static Object replaceAll(Call call, Pattern pattern) {
    RegexTemplate replacement = new RegexTemplate(call.text(1));
    String text = call.text(2);
    Matcher match = matcher(call, pattern, 2);
    BoundedText replaced = new BoundedText();
    int end = 0;
    int previous = -1;
    while (match.find()) {
      call.alert().budget().checkDeadline();
      // As in Go, an empty match right after the previous match is ignored.
      if (match.end() > match.start() || match.start() != previous) {
        replaced.append(text.substring(end, match.start()));
        replaced.checkRoom(replacement.length(match, pattern));
        replaced.append(replacement.expand(match, pattern));
        end = match.end();
      }
      previous = match.end();
    }
    return replaced.append(text.substring(end)).toString();
  }

  private static String link(String expr, int tab) {
    return "/graph?g0.expr=" + query(expr) + "&g0.tab=" + tab;
  }

  private static String path(String url) {
    String path = URI.create(url).getPath();
    return path == null ? "" : path;
  }

  /** Go's QueryEscape, which escapes a star but not a tilde. */
  private static String query(String text) {
    return URLEncoder.encode(text, UTF_8).replace("*", "%2A").replace("%7E", "~");
  }
}
