package io.rafttsdb.jepsen.checker;

import io.rafttsdb.jepsen.checker.Checker.Findings;
import io.rafttsdb.jepsen.checker.Checker.Verdict;
import io.rafttsdb.jepsen.history.Action.ReadTagged;
import io.rafttsdb.jepsen.history.Action.TaggedSample;
import io.rafttsdb.jepsen.history.Action.WriteTagged;
import io.rafttsdb.jepsen.history.History;
import io.rafttsdb.jepsen.history.History.Operation;
import io.rafttsdb.jepsen.history.History.Operation.Outcome;
import io.rafttsdb.jepsen.history.TaggedSeries;
import io.rafttsdb.jepsen.history.TaggedSeries.Kind;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** Checks the reads of {@link TaggedSeries}, whose values tell which series they belong to. */
public final class TaggedChecks {

  private TaggedChecks() {}

  /** Every sample that is read was sent for its series and time, or made by a feature. */
  public static Verdict samplesAreInTheirSeries(History history) {
    Writes writes = new Writes(history);
    Findings findings = new Findings();
    history.eachOk(
        ReadTagged.class,
        (operation, read) -> {
          read.wrong().forEach(each -> findings.addOnNode(operation, each));
          findings.count(read.samples().size());
          for (TaggedSample sample : read.samples()) {
            TaggedSeries series = new TaggedSeries(read.kind(), sample.key());
            if (!isExplained(series, sample, writes, operation.endNs())) {
              findings.addOnNode(operation, describe(series, sample));
            }
          }
        });
    return findings.verdict("every sample is in the series that it was written to");
  }

  private static boolean isExplained(
      TaggedSeries series, TaggedSample sample, Writes writes, long readEndNs) {
    Kind kind = series.kind();
    if (kind == Kind.RECORDED) { // the value has the time of the rule's input; NaN marks it stale
      return Double.isNaN(sample.value())
          || TaggedSeries.ownerOf(sample.value()).equals(Optional.of(series));
    }
    if (kind == Kind.STARTED && sample.value() == 0) {
      return writes.mayHaveStored(
          series, sample.timeMs() + TaggedSeries.START_BEFORE_MS, readEndNs);
    }
    return kind != Kind.DROPPED
        && sample.value() == series.valueAt(sample.timeMs())
        && writes.mayHaveStored(series, sample.timeMs(), readEndNs);
  }

  private static String describe(TaggedSeries series, TaggedSample sample) {
    String origin =
        TaggedSeries.ownerOf(sample.value())
            .filter(owner -> !owner.equals(series))
            .map(owner -> "belongs to " + owner)
            .orElse("should not be there");
    return series + " has " + sample.value() + " at " + sample.timeMs() + ", which " + origin;
  }

  /** A complete read has every sample acknowledged before it began, and each start's zero. */
  public static Verdict acknowledgedSamplesAreKept(History history) {
    Writes writes = new Writes(history);
    Findings findings = new Findings();
    history.eachOk(
        ReadTagged.class,
        (operation, read) -> {
          if (!read.view().isComplete() || !read.kind().isKept()) {
            return;
          }
          Set<TaggedSample> seen = new HashSet<>(read.samples());
          for (Sent sent : writes.from(read.kind(), read.fromMs())) {
            if (sent.operation().isOk() && sent.operation().endNs() < operation.startNs()) {
              List<TaggedSample> due = samplesOf(sent.write(), read.fromMs());
              findings.count(due.size());
              due.removeIf(seen::contains);
              if (!due.isEmpty()) {
                findings.addOnNode(
                    operation,
                    due.size() + " samples of " + sent.write() + " are missing: " + due.getFirst());
              }
            }
          }
        });
    return findings.verdict("acknowledged samples are kept, with every combination of features");
  }

  private static List<TaggedSample> samplesOf(WriteTagged write, long fromMs) {
    List<TaggedSample> samples = new ArrayList<>();
    long startMs = write.timeMs() - TaggedSeries.START_BEFORE_MS;
    for (TaggedSeries series : write.series()) {
      samples.add(new TaggedSample(series.key(), write.timeMs(), series.valueAt(write.timeMs())));
      if (write.kind() == Kind.STARTED && startMs >= fromMs) {
        samples.add(new TaggedSample(series.key(), startMs, 0));
      }
    }
    return samples;
  }

  private record Sent(WriteTagged write, Operation operation) {}

  /** The writes of a history, by kind and timestamp. */
  private static final class Writes {

    private final Map<Kind, NavigableMap<Long, List<Sent>>> sent = new EnumMap<>(Kind.class);

    Writes(History history) {
      history.each(
          WriteTagged.class,
          (operation, write) ->
              of(write.kind())
                  .computeIfAbsent(write.timeMs(), _ -> new ArrayList<>())
                  .add(new Sent(write, operation)));
    }

    private NavigableMap<Long, List<Sent>> of(Kind kind) {
      return sent.computeIfAbsent(kind, _ -> new TreeMap<>());
    }

    List<Sent> from(Kind kind, long fromMs) {
      return of(kind).tailMap(fromMs, true).values().stream().flatMap(List::stream).toList();
    }

    boolean mayHaveStored(TaggedSeries series, long timeMs, long untilNs) {
      return of(series.kind()).getOrDefault(timeMs, List.of()).stream()
          .anyMatch(each ->
              each.write().has(series.key())
                  && each.operation().outcome() != Outcome.FAIL
                  && each.operation().startNs() <= untilNs);
    }
  }
}
