package io.rafttsdb.node.usage;

import io.rafttsdb.node.http.UserLabel;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Matcher;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * When each metric was last read through this node. People delete metrics that it lacks, so
 * whenever a read is lost, the time since which the record is complete moves past that read.
 *
 * <p>Reads are kept by <em>scope</em>: the label of the series that they could see, as {@code
 * NAME=VALUE}, or empty for all series. A selector that lists no names is kept as text until they
 * have been {@linkplain #resolved looked up}, so that no query has to look at its series for this.
 *
 * <p>Thread-safe. Only adding and removing entries takes the lock.
 */
public final class MetricReads {

  /** The limit with a large heap. One scope may take half of any limit. */
  public static final int BYTES_MAX = 32 << 20;

  /**
   * The longest name or selector that is recorded. They are keys in JSON, where a reader takes
   * 50,000 bytes. A metric with a longer name is never called unread.
   */
  public static final int KEY_CHARS_MAX = 12_000;

  private static final int HEAP_SHARE = 64;

  /** An entry of a map with its {@link LastRead}, without the characters of the key. */
  private static final int ENTRY_BYTES = BudgetScope.ENTRY_BYTES + 64;

  /** A scope with its two maps, without its label. */
  private static final int SCOPE_BYTES = 400;

  private final InstantSource clock;
  private final Supplier<String> tenantLabel;
  private final long bytesMax;
  private final Map<String, Scope> scopes = new ConcurrentHashMap<>();

  // Guarded by this.
  private long bytes;
  private long sinceMs;

  private static final class Scope {
    final Map<String, LastRead> metrics = new ConcurrentHashMap<>();
    final Map<String, LastRead> selectors = new ConcurrentHashMap<>();

    // Guarded by the record's lock.
    long bytes;
    long sinceMs;

    Map<String, LastRead> of(Kind kind) {
      return kind == Kind.METRIC ? metrics : selectors;
    }

    boolean isEmpty() {
      return metrics.isEmpty() && selectors.isEmpty();
    }
  }

  private enum Kind {
    METRIC,
    SELECTOR
  }

  /** A selector whose metrics have not been looked up yet. */
  public record Unresolved(String scope, String selector, LastRead read) {}

  /** The reads that count for one viewer, without those of {@link Unresolved} selectors. */
  public record Known(long sinceMs, Map<String, LastRead> metrics) {}

  /** The whole record, as it is stored. */
  public record Image(long sinceMs, Map<String, ScopeImage> scopes) {}

  public record ScopeImage(
      long sinceMs, Map<String, LastRead> metrics, Map<String, LastRead> selectors) {}

  /** {@code tenantLabel} is empty without tenants. */
  public MetricReads(InstantSource clock, Supplier<String> tenantLabel, long bytesMax) {
    this.clock = clock;
    this.tenantLabel = tenantLabel;
    this.bytesMax = bytesMax;
    this.sinceMs = clock.millis();
  }

  public static long bytesMaxOf(long heapBytes) {
    return Math.min(BYTES_MAX, heapBytes / HEAP_SHARE);
  }

  /** Notes selectors, whether or not they match any series. {@code label} restricts the reader. */
  public void note(List<List<Matcher>> selectors, @Nullable UserLabel label, LastRead.Reader by) {
    LastRead read = new LastRead(clock.millis(), by);
    for (List<Matcher> matchers : selectors) {
      String scope =
          label == null ? ReadSelectors.tenant(matchers, tenantLabel.get()) : label.toString();
      Set<String> names = ReadSelectors.names(matchers);
      for (String name : names) {
        put(scope, Kind.METRIC, name, read);
      }
      if (names.isEmpty()) {
        put(scope, Kind.SELECTOR, ReadSelectors.text(matchers), read);
      }
    }
  }

  private void put(String label, Kind kind, String key, LastRead read) {
    if (key.length() > KEY_CHARS_MAX) {
      return;
    }
    Scope scope = scopes.get(label);
    if (scope == null || !update(scope.of(kind), key, read)) {
      add(label, kind, key, read);
    }
  }

  private static boolean update(Map<String, LastRead> entries, String key, LastRead read) {
    return entries.computeIfPresent(key, (_, earlier) -> earlier.orLater(read)) != null;
  }

  private synchronized void add(String label, Kind kind, String key, LastRead read) {
    Scope scope = scopeOf(label);
    if (scope == null) {
      sinceMs = after(read, sinceMs);
    } else if (!update(scope.of(kind), key, read)) {
      long more = bytesOf(key);
      if (bytes + more > bytesMax || scope.bytes + more > bytesMax / 2) {
        scope.sinceMs = after(read, scope.sinceMs);
      } else {
        scope.of(kind).put(key, read);
        scope.bytes += more;
        bytes += more;
      }
    }
  }

  /** Null if the scope is new, and there is no room for it. */
  private @Nullable Scope scopeOf(String label) {
    if (!scopes.containsKey(label) && bytes + bytesOfScope(label) <= bytesMax) {
      scopes.put(label, new Scope());
      bytes += bytesOfScope(label);
    }
    return scopes.get(label);
  }

  private static long after(LastRead lost, long sinceMs) {
    return Math.max(sinceMs, lost.timeMs() + 1);
  }

  /** A character counts twice, which also bounds its escaped form in the file. */
  private static long bytesOf(String key) {
    return ENTRY_BYTES + 2L * key.length();
  }

  private static long bytesOfScope(String label) {
    return SCOPE_BYTES + bytesOf(label);
  }

  /** Leaves an entry that has been read again meanwhile. */
  private synchronized void remove(Scope scope, Kind kind, String key, LastRead read) {
    if (scope.of(kind).remove(key, read)) {
      scope.bytes -= bytesOf(key);
      bytes -= bytesOf(key);
    }
  }

  /** Notes that any read until now may be missing. */
  public synchronized void beginAgain() {
    sinceMs = clock.millis();
    scopes.values().forEach(scope -> scope.sinceMs = 0);
  }

  /** Whether a series can have both labels. Every tenant's label has the same name. */
  private static boolean overlap(String scope, String viewer) {
    return scope.isEmpty()
        || scope.equals(viewer)
        || !viewer.startsWith(scope.substring(0, scope.indexOf('=') + 1));
  }

  /** {@code viewer} is a scope. */
  public synchronized Known knownTo(String viewer) {
    long latestMs = sinceMs;
    Map<String, LastRead> metrics = new HashMap<>();
    for (Map.Entry<String, Scope> each : scopes.entrySet()) {
      if (overlap(each.getKey(), viewer)) {
        Scope scope = each.getValue();
        latestMs = Math.max(latestMs, scope.sinceMs);
        scope.metrics.forEach((name, read) -> metrics.merge(name, read, LastRead::orLater));
      }
    }
    return new Known(latestMs, metrics);
  }

  public List<Unresolved> unresolvedFor(String viewer) {
    List<Unresolved> all = new ArrayList<>();
    scopes.forEach((label, scope) -> {
      if (overlap(label, viewer)) {
        scope.selectors.forEach((text, read) -> all.add(new Unresolved(label, text, read)));
      }
    });
    return all;
  }

  /** Replaces a selector with the metrics that it matches. */
  public void resolved(Unresolved selector, List<String> names) {
    names.forEach(name -> put(selector.scope, Kind.METRIC, name, selector.read));
    Scope scope = scopes.get(selector.scope);
    if (scope != null) {
      remove(scope, Kind.SELECTOR, selector.selector, selector.read);
    }
  }

  /** Whether it is time to make room, before reads are lost. */
  public synchronized boolean isCrowded() {
    return isCrowded(bytes, bytesMax)
        || scopes.values().stream().anyMatch(scope -> isCrowded(scope.bytes, bytesMax / 2));
  }

  private static boolean isCrowded(long bytes, long bytesMax) {
    return bytes > bytesMax / 4 * 3;
  }

  /**
   * Forgets the names that have no series, since no sample was read under them. Real ones go only
   * if they crowd the record by themselves, so that a flood of invented names displaces none.
   *
   * @param isStored whether a name had series at {@code timeMs}
   */
  public void makeRoom(Predicate<String> isStored, long timeMs) {
    List<Weighed> all = new ArrayList<>();
    for (Map.Entry<String, Scope> each : scopes.entrySet()) {
      Scope scope = each.getValue();
      long storedBytes = 0;
      for (Map.Entry<String, LastRead> metric : scope.metrics.entrySet()) {
        if (isStored.test(metric.getKey())) {
          storedBytes += bytesOf(metric.getKey());
        } else if (metric.getValue().timeMs() < timeMs) {
          remove(scope, Kind.METRIC, metric.getKey(), metric.getValue());
        }
      }
      if (storedBytes > 0) {
        all.add(new Weighed(scope, storedBytes, bytesOfScope(each.getKey())));
      }
    }
    forgetOldest(all);
    removeEmptyScopes();
  }

  private record Weighed(Scope scope, long storedBytes, long ownBytes) {}

  /** The largest scopes lose their reads first. */
  private void forgetOldest(List<Weighed> all) {
    long total = all.stream().mapToLong(each -> each.storedBytes + each.ownBytes).sum();
    all.sort(Comparator.comparingLong(Weighed::storedBytes).reversed());
    for (Weighed each : all) {
      if (isCrowded(each.storedBytes, bytesMax / 2) || isCrowded(total, bytesMax)) {
        total -= forgetOldestQuarter(each.scope);
      }
    }
  }

  /** Returns the bytes that are free now. */
  private synchronized long forgetOldestQuarter(Scope scope) {
    long before = scope.bytes;
    List<Map.Entry<String, LastRead>> oldestFirst = new ArrayList<>(scope.metrics.entrySet());
    oldestFirst.sort(Comparator.comparingLong(each -> each.getValue().timeMs()));
    for (var each : oldestFirst.subList(0, Math.ceilDiv(oldestFirst.size(), 4))) {
      scope.sinceMs = after(each.getValue(), scope.sinceMs);
      remove(scope, Kind.METRIC, each.getKey(), each.getValue());
    }
    return before - scope.bytes;
  }

  /** A scope that has lost reads stays while there is room, so that it troubles no other tenant. */
  private synchronized void removeEmptyScopes() {
    scopes.forEach((label, scope) -> {
      if (scope.isEmpty() && (scope.sinceMs == 0 || isCrowded(bytes, bytesMax))) {
        sinceMs = Math.max(sinceMs, scope.sinceMs);
        scopes.remove(label);
        bytes -= bytesOfScope(label);
      }
    });
  }

  public synchronized Image image() {
    Map<String, ScopeImage> all = new HashMap<>();
    scopes.forEach((label, scope) ->
        all.put(
            label,
            new ScopeImage(
                scope.sinceMs, new HashMap<>(scope.metrics), new HashMap<>(scope.selectors))));
    return new Image(sinceMs, all);
  }

  /** Continues a stored record. To be called before the first read. */
  public synchronized void restore(Image image) {
    sinceMs = image.sinceMs;
    image.scopes.forEach((label, stored) -> {
      Scope scope = scopeOf(label);
      if (scope == null) {
        sinceMs = Math.max(sinceMs, stored.sinceMs);
      } else {
        scope.sinceMs = stored.sinceMs;
      }
      stored.selectors.forEach((text, read) -> add(label, Kind.SELECTOR, text, read));
      stored.metrics.forEach((name, read) -> add(label, Kind.METRIC, name, read));
    });
  }
}
