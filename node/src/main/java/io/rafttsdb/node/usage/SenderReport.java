package io.rafttsdb.node.usage;

import io.rafttsdb.node.http.Caller;
import io.rafttsdb.node.http.WriteWarning;
import io.rafttsdb.node.text.JsonRecords;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The senders of a node or of the cluster, those with recent refusals first, then those with
 * warnings. Ages are used for times, since clocks may differ.
 *
 * @param omitted senders beyond the length of the list, counted once for each node
 * @param silentNodes those that did not answer
 */
public record SenderReport(List<Sender> senders, long omitted, List<String> silentNodes) {

  static final int LISTED_MAX = 200;
  private static final long RECENT_MS = Duration.ofMinutes(5).toMillis();

  /**
   * {@code lagMs} is the age of a sample of the last write when it arrived; negative if it is from
   * the future.
   */
  public record Sender(
      Caller caller,
      String protocol,
      double samplesPerSecond,
      long samples,
      long dropped,
      long newSeries,
      @Nullable Long lagMs,
      long seenAgoMs,
      List<Refused> refusals,
      @JsonRecords.MayBeAbsent List<Warning> warnings) {

    public Sender {
      warnings = Objects.requireNonNullElse(warnings, List.of());
    }

    public List<Warning> recentWarnings() {
      return warnings.stream().filter(each -> each.agoMs < RECENT_MS).toList();
    }

    public List<Refused> recentRefusals() {
      return refusals.stream().filter(each -> each.agoMs < RECENT_MS).toList();
    }

    private Sender plus(Sender other) {
      Map<String, Refused> all = new TreeMap<>();
      Stream.concat(refusals.stream(), other.refusals.stream())
          .forEach(each -> all.merge(each.reason, each, Refused::plus));
      Map<String, Warning> latest = new TreeMap<>();
      Stream.concat(warnings.stream(), other.warnings.stream())
          .forEach(each -> latest.merge(each.reason, each, (a, b) -> a.agoMs <= b.agoMs ? a : b));
      Sender later = seenAgoMs <= other.seenAgoMs ? this : other;
      return new Sender(
          caller,
          protocol,
          samplesPerSecond + other.samplesPerSecond,
          samples + other.samples,
          dropped + other.dropped,
          newSeries + other.newSeries,
          later.lagMs,
          later.seenAgoMs,
          List.copyOf(all.values()),
          List.copyOf(latest.values()));
    }
  }

  /** {@code unit} is sample or request. */
  public record Refused(
      String reason, long count, String unit, long agoMs, String example, String remedy) {
    private Refused plus(Refused other) {
      Refused later = agoMs <= other.agoMs ? this : other;
      return new Refused(reason, count + other.count, unit, later.agoMs, later.example, remedy);
    }
  }

  /** The latest {@link WriteWarning} of a reason. */
  public record Warning(String reason, long agoMs, String text, String remedy) {
    static Warning of(WriteWarning warning, long agoMs) {
      return new Warning(warning.reason().toString(), agoMs, warning.text(), warning.remedy());
    }
  }

  public static SenderReport joined(Collection<SenderReport> reports, List<String> silentNodes) {
    Map<List<Object>, Sender> all = new HashMap<>();
    reports.forEach(report ->
        report.senders.forEach(
            each -> all.merge(List.of(each.caller, each.protocol), each, Sender::plus)));
    return of(all.values(), reports.stream().mapToLong(SenderReport::omitted).sum(), silentNodes);
  }

  static SenderReport of(Collection<Sender> all, long omitted, List<String> silentNodes) {
    List<Sender> listed =
        all.stream()
            .sorted(
                Comparator.comparing((Sender each) -> each.recentRefusals().isEmpty())
                    .thenComparing(each -> each.recentWarnings().isEmpty())
                    .thenComparingDouble(each -> -each.samplesPerSecond))
            .limit(LISTED_MAX)
            .toList();
    return new SenderReport(listed, omitted + all.size() - listed.size(), silentNodes);
  }
}
