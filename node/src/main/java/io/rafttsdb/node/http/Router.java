package io.rafttsdb.node.http;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Finds the handler of a path: exact paths, and patterns with segments in braces, such as {@code
 * /api/v1/label/{name}/values}, each of which matches one segment that is not empty. A last segment
 * whose name ends in dots matches the rest of the path: {@code /rules/{names...}}. An exact path
 * takes precedence over a pattern. Immutable.
 */
public final class Router {

  public static final String NO_ROUTE = "none";

  private record DataHandler(Handler handler) implements Handler {
    @Override
    public HttpReply handle(HttpRequest request) throws Exception {
      return handler.handle(request);
    }

    @Override
    public boolean takesForms() {
      return false;
    }
  }

  private record Route(String pattern, List<String> segments, Map<String, Handler> byMethod) {}

  private final Map<String, Route> exact;
  private final List<Route> patterns;

  private Router(Map<String, Route> exact, List<Route> patterns) {
    this.exact = Map.copyOf(exact);
    this.patterns = List.copyOf(patterns);
  }

  /** Each method with its pattern, such as {@code GET /metrics}. */
  public Set<String> routes() {
    Set<String> routes = new TreeSet<>();
    Stream.concat(exact.values().stream(), patterns.stream())
        .forEach(route ->
            route.byMethod.keySet().forEach(method -> routes.add(method + " " + route.pattern)));
    return routes;
  }

  sealed interface Match {
    record Found(String route, Handler handler, Map<String, String> segments) implements Match {}

    /** The path is known, the method is not. {@code allow}: the header's value. */
    record WrongMethod(String route, String allow) implements Match {}

    record Unknown() implements Match {}

    /** A path segment has invalid percent-encoding. */
    record Malformed(String reason) implements Match {}
  }

  Match match(String method, String path) {
    Route route = exact.get(path);
    Map<String, String> segments = Map.of();
    if (route == null) {
      List<String> parts = List.of(path.split("/", -1));
      for (Route candidate : patterns) {
        if (fits(candidate.segments, parts)) {
          route = candidate;
          try {
            segments = named(candidate.segments, parts);
          } catch (IllegalArgumentException e) {
            return new Match.Malformed(String.valueOf(e.getMessage()));
          }
          break;
        }
      }
    }
    if (route == null) {
      return new Match.Unknown();
    }
    Handler handler = route.byMethod.get(method.equals("HEAD") ? "GET" : method);
    if (handler == null) {
      return new Match.WrongMethod(route.pattern, allow(route.byMethod.keySet()));
    }
    return new Match.Found(route.pattern, handler, segments);
  }

  private static boolean fits(List<String> segments, List<String> parts) {
    int count = segments.size();
    if (parts.size() != count && (parts.size() < count || !matchesRest(segments.getLast()))) {
      return false;
    }
    for (int i = 0; i < parts.size(); i++) {
      String segment = segments.get(Math.min(i, count - 1));
      if (isNamed(segment) ? parts.get(i).isEmpty() : !segment.equals(parts.get(i))) {
        return false;
      }
    }
    return true;
  }

  private static Map<String, String> named(List<String> segments, List<String> parts) {
    Map<String, String> named = new HashMap<>();
    for (int i = 0; i < segments.size(); i++) {
      String name = segments.get(i);
      if (isNamed(name) && !matchesRest(name)) {
        named.put(name.substring(1, name.length() - 1), decoded(parts.get(i)));
      }
    }
    return Map.copyOf(named);
  }

  /** The decoded segments of a path; an encoded slash is not a separator. */
  public static List<String> segments(String path) {
    return Stream.of(path.split("/", -1)).skip(1).map(Router::decoded).toList();
  }

  /** Unlike in a query, a plus sign in a path is literal. */
  private static String decoded(String segment) {
    return URLDecoder.decode(segment.replace("+", "%2B"), StandardCharsets.UTF_8);
  }

  private static boolean matchesRest(String segment) {
    return segment.endsWith("...}");
  }

  private static boolean isNamed(String segment) {
    return segment.startsWith("{");
  }

  private static String allow(Set<String> methods) {
    TreeSet<String> allowed = new TreeSet<>(methods);
    if (allowed.contains("GET")) {
      allowed.add("HEAD");
    }
    allowed.add("OPTIONS");
    return String.join(", ", allowed);
  }

  public static Builder builder() {
    return new Builder();
  }

  public static final class Builder {
    private final Map<String, Route> routes = new HashMap<>();
    private final List<Route> patterns = new ArrayList<>();

    private Builder() {}

    /** A route for GET, which answers HEAD too. */
    public Builder get(String pattern, Handler handler) {
      return add("GET", pattern, handler);
    }

    public Builder post(String pattern, Handler handler) {
      return add("POST", pattern, handler);
    }

    /**
     * A POST route whose body is never parsed as a form, although curl labels every body as one by
     * default.
     */
    public Builder postData(String pattern, Handler handler) {
      return add("POST", pattern, new DataHandler(handler));
    }

    /** Like {@link #postData}, for PUT. */
    public Builder putData(String pattern, Handler handler) {
      return add("PUT", pattern, new DataHandler(handler));
    }

    /** A route for GET and POST; the fields of a form body are added to the URL's parameters. */
    public Builder getOrPost(String pattern, Handler handler) {
      return get(pattern, handler).post(pattern, handler);
    }

    public Builder add(String method, String pattern, Handler handler) {
      Route route = routes.get(pattern);
      if (route == null) {
        route = new Route(pattern, List.of(pattern.split("/", -1)), new HashMap<>());
        routes.put(pattern, route);
        if (pattern.contains("{")) {
          patterns.add(route);
        }
      }
      if (route.byMethod.putIfAbsent(method, handler) != null) {
        throw new IllegalArgumentException(method + " " + pattern + " has a handler already");
      }
      return this;
    }

    public Router build() {
      return new Router(routes, patterns);
    }
  }

  /**
   * Handles one route. Each request has its own thread, a virtual one unless {@link #computes}. A
   * handler may block, but long computations belong on a platform thread, since the JDK does not
   * time-slice virtual threads.
   */
  @FunctionalInterface
  public interface Handler {

    /** An exception is logged and answered with 500 and its message. */
    HttpReply handle(HttpRequest request) throws Exception;

    /** Whether a body labelled as a form is parsed into parameters. */
    default boolean takesForms() {
      return true;
    }

    /** Whether the handler is CPU-bound; it then runs on a platform thread if one is free. */
    default boolean computes() {
      return false;
    }
  }
}
