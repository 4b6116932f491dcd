package io.rafttsdb.jepsen.checker;

import io.rafttsdb.jepsen.checker.Checker.Verdict;
import io.rafttsdb.jepsen.history.Action.ReadHaPair;
import io.rafttsdb.jepsen.history.Action.WriteHaSender;
import io.rafttsdb.jepsen.history.History;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.LongStream;

/**
 * Checks HA deduplication. Several senders write one series, and each acknowledged sample is either
 * stored or dropped in favour of another sender's. So the series has no gap while any sender
 * writes, and contains no scrape twice.
 */
public final class HaPairCheck implements Checker {

  private static final String PROMISE =
      "a series of an HA pair has no gap while one sender writes, and no duplicate scrape";

  private static final long RHYTHM_MS = WriteHaSender.RHYTHM_MS;

  /** If the leader dies together with a sender, samples may be 2.5 scrape intervals apart. */
  private static final int HOLE_SCRAPES = 3;

  /** Samples that are closer than this count as the same scrape. */
  private static final long DISTANCE_MIN_MS = RHYTHM_MS * 85 / 100;

  @Override
  public Verdict check(History history) {
    Findings findings = new Findings();
    Map<Integer, Map<Long, Long>> acknowledgedNs = new HashMap<>();
    history.each(
        WriteHaSender.class,
        (operation, write) -> {
          Map<Long, Long> own =
              acknowledgedNs.computeIfAbsent(write.sender(), _ -> new HashMap<>());
          if (operation.isOk()) {
            write.timesMs().forEach(each -> own.putIfAbsent(each, operation.endNs()));
          } else if (operation.note().startsWith(BatchChecks.BAD_REQUEST)) {
            findings.addOnNode(operation, write + ": " + operation.note());
          }
        });
    history.each(
        ReadHaPair.class,
        (operation, read) -> {
          Set<String> found = new LinkedHashSet<>(read.wrong());
          addDoubled(read.timesMs(), found);
          acknowledgedNs.forEach((sender, samples) -> {
            NavigableSet<Long> written = new TreeSet<>();
            samples.forEach((timeMs, endNs) -> {
              if (endNs < operation.startNs()) {
                written.add(timeMs);
              }
            });
            findings.count(written.size());
            addHoles(sender, written, new TreeSet<>(read.timesMs()), found);
          });
          found.forEach(each -> findings.addOnNode(operation, each));
        });
    return findings.verdict(PROMISE);
  }

  private static void addDoubled(List<Long> timesMs, Set<String> found) {
    for (int i = 1; i < timesMs.size(); i++) {
      long distanceMs = timesMs.get(i) - timesMs.get(i - 1);
      if (distanceMs < DISTANCE_MIN_MS) {
        found.add("the sample at " + timesMs.get(i) + " is " + distanceMs + " ms after another");
      }
    }
  }

  /** Finds gaps in the stored series during which the sender wrote all of its samples. */
  private static void addHoles(
      int sender, NavigableSet<Long> written, NavigableSet<Long> there, Set<String> found) {
    for (long startMs : written) {
      Long next = there.ceiling(startMs);
      boolean isEmpty = next == null || next > startMs + HOLE_SCRAPES * RHYTHM_MS;
      if (isEmpty
          && LongStream.rangeClosed(1, HOLE_SCRAPES)
              .allMatch(i -> written.contains(startMs + i * RHYTHM_MS))) {
        found.add(
            String.format(
                Locale.ROOT,
                "sender %d wrote between %s and %s, but no sample is stored there",
                sender,
                there.floor(startMs),
                next));
      }
    }
  }
}
