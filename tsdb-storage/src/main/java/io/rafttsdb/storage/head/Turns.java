package io.rafttsdb.storage.head;

import io.rafttsdb.storage.file.DiskOutput;
import io.rafttsdb.storage.file.FileScanner;
import io.rafttsdb.storage.head.CounterPast.Neighbors;
import io.rafttsdb.storage.head.CounterPast.Sample;
import io.rafttsdb.storage.model.HistogramEncoding;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.ProcessMark;
import io.rafttsdb.storage.model.Uvarint;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Which process wrote a counter at which time. If the samples of two processes alternated, each
 * step down would look like a reset, and each step up like a burst of events. So one writes at a
 * time: a newer one takes over at once, and an older one when the newer has fallen silent.
 *
 * <p>A process that takes over in the middle of its life has a past, which {@code increase} would
 * count at that moment, and PromQL has no way to mark a step that must not count. So its turn
 * begins at zero, and stores what it has counted since.
 *
 * <p>Forked workers share a start time. Only a value that falls shows a second writer among them,
 * so the one with the highest value writes. Where workers are not forked, a fall is stored as sent:
 * some SDKs report as a counter what is none, such as Micrometer's active tasks.
 *
 * <p>Immutable, and replicated state.
 *
 * @param all in the order of their times, which don't overlap
 */
record Turns(List<Turn> all) {

  static final Turns NONE = new Turns(List.of());

  /** Earlier turns are needed only for backlogs and retries. */
  static final int TURNS_MAX = 8;

  /** A process is silent when it has missed two exports, but not sooner than this. */
  private static final long SILENCE_MIN_MS = Duration.ofSeconds(30).toMillis();

  /** A longer pause between two samples counts as the interval only if it recurs. */
  private static final long INTERVAL_GUESS_MAX_MS = Duration.ofMinutes(5).toMillis();

  /** Workers that share a start time hide their interval, so this suits the usual minute. */
  private static final long FALL_SILENCE_MIN_MS = Duration.ofSeconds(150).toMillis();

  /** Two processes that ran side by side for longer are copies, and no rollout. */
  private static final long ROLLOUT_MAX_MS = Duration.ofMinutes(15).toMillis();

  /** Limits an overlap that only the interval excuses, since that may be a guess of minutes. */
  private static final long OVERLAP_MAX_MS = Duration.ofSeconds(150).toMillis();

  /** Counting up to so many events twice does less harm than missing a rare one. */
  private static final double FEW_EVENTS = 100;

  /** A counter is not expected to grow this many times faster than before. */
  private static final int SPEEDUP_MAX = 4;

  /** Two unrelated counters are seldom within this share of each other. */
  private static final double CLOSE_SHARE = 0.01;

  /** The time over which the rate of a counter is measured. */
  private static final long RATE_WINDOW_MS = Duration.ofMinutes(10).toMillis();

  /** The record and its list; a turn; a base without its histogram. */
  private static final int LIST_BYTES = 40;

  private static final int TURN_BYTES = 52;
  private static final int BASE_BYTES = 24;

  private static final byte BASE_NONE = 0;
  private static final byte BASE_FLOAT = 1;
  private static final byte BASE_HISTOGRAM = 2;

  /**
   * @param startMs the start time, which stands for the process
   * @param lastMs the last turn also has all later samples of its series, so it seldom changes
   * @param intervalMs between the process's exports, roughly
   * @param base what is subtracted from its values; null if they are stored as sent
   */
  record Turn(
      long startMs, long firstMs, long lastMs, long intervalMs, @Nullable CounterValue base) {

    static Turn begin(long startMs, long timestampMs, @Nullable CounterValue base) {
      long guessMs = Math.min(timestampMs - startMs, INTERVAL_GUESS_MAX_MS);
      return new Turn(startMs, timestampMs, timestampMs, guessMs, base);
    }

    Turn including(long timeMs) {
      return new Turn(
          startMs, Math.min(firstMs, timeMs), Math.max(lastMs, timeMs), intervalMs, base);
    }

    long silenceMs() {
      return Math.max(SILENCE_MIN_MS, intervalMs * 5 / 2);
    }

    long fallSilenceMs() {
      return Math.max(FALL_SILENCE_MIN_MS, silenceMs());
    }

    /** The count that was sent for a sample of this turn. */
    double sentCount(Sample stored) {
      return stored.value().count() + (base == null ? 0 : base.count());
    }

    /** The base of a successor. It may observe the same counter, and must then not jump either. */
    @Nullable CounterValue baseFor(CounterValue sent) {
      return sent.since(base) == null ? null : base;
    }
  }

  /**
   * What to store of a sample, and the turns that its series has once it is stored.
   *
   * @param needsZero whether its turn begins with a zero that is yet to be stored
   */
  record Accepted(CounterValue value, Turns turns, boolean needsZero) {}

  /** Accounted memory, as if no series shared it. */
  long bytes() {
    long bytes = all.isEmpty() ? 0 : LIST_BYTES;
    for (Turn turn : all) {
      NativeHistogram histogram = turn.base == null ? null : turn.base.histogram();
      bytes += TURN_BYTES + (turn.base == null ? 0 : BASE_BYTES);
      bytes += histogram == null ? 0 : SampleBuffer.bytesOf(histogram.layout());
    }
    return bytes;
  }

  /** The mark for a sample that has none. Where a base is subtracted, it would else be a jump. */
  long impliedMark(long timestampMs) {
    Turn present = all.isEmpty() ? null : all.getLast();
    return present == null || present.base == null || timestampMs < present.firstMs
        ? ProcessMark.NONE
        : ProcessMark.of(present.startMs, false);
  }

  /**
   * Whether the first value of a new process plainly goes on from the series' newest, so that it
   * gets no zero: a sender gives its own start also to the counters that it merely observes. That
   * is assumed if it has at once what took much longer to count before.
   */
  boolean isContinuedBy(long startMs, long timestampMs, CounterValue sent, CounterPast past) {
    Sample last = past.newest();
    if (last == null || past.isDistribution(sent)) {
      return false;
    }
    double before = all.isEmpty() ? last.value().count() : all.getLast().sentCount(last);
    long sinceMs = all.isEmpty() ? last.timeMs() : all.getLast().startMs;
    if (sent.count() > before) { // else one missed zero would hide all later runs of a regular job
      sinceMs = Math.min(sinceMs, past.unbrokenSinceMs());
    }
    return before > FEW_EVENTS
        && sent.count() >= before
        && (last.timeMs() - sinceMs) / SPEEDUP_MAX > timestampMs - startMs;
  }

  /** Judges a sample; null if its time belongs to another process. */
  @Nullable Accepted accept(long mark, long timestampMs, CounterValue sent, CounterPast past) {
    long startMs = ProcessMark.startMs(mark);
    if (all.isEmpty()) {
      return insert(0, Turn.begin(startMs, timestampMs, null), sent);
    }
    Turn present = all.getLast();
    long endMs = Math.max(past.newestMs(), present.lastMs);
    if (timestampMs <= endMs) {
      Accepted earlier = acceptEarlier(startMs, timestampMs, sent);
      return earlier == null
              || (ProcessMark.mayFork(mark)
                  && earlier.turns.makesFall(timestampMs, earlier.value, past))
          ? null
          : earlier;
    }
    if (startMs == present.startMs) {
      return ProcessMark.mayFork(mark)
          ? acceptFromWorker(timestampMs, sent, endMs, past)
          : acceptFromPresent(timestampMs, sent, endMs, past);
    }
    if (startMs < present.startMs) {
      return timestampMs - endMs <= present.silenceMs()
          ? null
          : takeOver(startMs, timestampMs, sent, endMs);
    }
    if (startMs < endMs && !isRollout(mark, timestampMs, sent, endMs)) {
      return takeOver(startMs, timestampMs, sent, endMs);
    }
    if (!ProcessMark.wasZero(mark)) {
      // Without an instance, the new process may observe another host.
      if (!past.hasInstance() && !past.isDistribution(sent) && jumps(timestampMs, sent, past)) {
        return takeOver(startMs, timestampMs, sent, endMs);
      }
    } else if (ProcessMark.allowsZero(mark)
        && startMs <= endMs
        && timestampMs > endMs + 1
        && sent.isNumber()
        && !isContinuedBy(startMs, timestampMs, sent, past)) {
      // Its start lies in the turn before. The earliest free time leaves room for its backlog.
      Turn turn = Turn.begin(startMs, timestampMs, null).including(endMs + 1);
      return new Accepted(sent, appended(endMs, turn), true);
    }
    return append(endMs, Turn.begin(startMs, timestampMs, present.baseFor(sent)), sent);
  }

  private @Nullable Accepted acceptFromPresent(
      long timestampMs, CounterValue sent, long endMs, CounterPast past) {
    Turn present = all.getLast();
    CounterValue value = sent.since(present.base);
    if (value != null) {
      return new Accepted(value, afterPause(timestampMs - endMs), false);
    }
    // A count below the base has been reset, so it has no past to leave out any more.
    return past.isSum()
        ? takeOver(present.startMs, timestampMs, sent, endMs)
        : append(endMs, Turn.begin(present.startMs, timestampMs, null), sent);
  }

  private @Nullable Accepted acceptFromWorker(
      long timestampMs, CounterValue sent, long endMs, CounterPast past) {
    Turn present = all.getLast();
    CounterValue value = sent.since(present.base);
    Sample last = past.newest();
    if ((value == null || (last != null && value.isBelow(last.value()))) && !past.isSum()) {
      if (timestampMs - endMs <= present.fallSilenceMs()) {
        return null;
      }
      // The leading worker has ended, or a single process has reset its counter.
      CounterValue base = jumps(timestampMs, sent, past) ? sent : null;
      return append(endMs, Turn.begin(present.startMs, timestampMs, base), sent);
    }
    if (value == null || (isContested(timestampMs) && jumps(timestampMs, sent, past))) {
      return takeOver(present.startMs, timestampMs, sent, endMs);
    }
    return new Accepted(value, afterPause(timestampMs - endMs), false);
  }

  /** Whether a worker has just taken over, so that another may yet come with a higher value. */
  private boolean isContested(long timestampMs) {
    Turn present = all.getLast();
    return present.base != null
        && all.size() > 1
        && all.get(all.size() - 2).startMs == present.startMs
        && timestampMs - present.firstMs <= present.fallSilenceMs();
  }

  /** Whether a value would count as far more events than the present turn's rate explains. */
  private boolean jumps(long timestampMs, CounterValue sent, CounterPast past) {
    Turn present = all.getLast();
    Sample last = past.newest();
    if (last == null || !last.value().isNumber()) {
      return false;
    }
    double before = present.sentCount(last);
    long fromMs = Math.max(present.firstMs, last.timeMs() - RATE_WINDOW_MS);
    Sample first = past.around(fromMs, fromMs - 1, last.timeMs() - 1).after;
    double perMs =
        first == null
            ? before / (double) Math.max(1, last.timeMs() - present.startMs)
            : (before - present.sentCount(first)) / (double) (last.timeMs() - first.timeMs());
    double step = sent.count() < before ? sent.count() : sent.count() - before;
    double expected = perMs * (double) (timestampMs - last.timeMs());
    return step > FEW_EVENTS + before * CLOSE_SHARE + SPEEDUP_MAX * expected;
  }

  /** Whether an earlier sample and one near it in its turn can't be of one counter. */
  private boolean makesFall(long timestampMs, CounterValue value, CounterPast past) {
    for (int i = 0; i < all.size(); i++) {
      Turn turn = all.get(i);
      long lastMs = i == all.size() - 1 ? Long.MAX_VALUE : turn.lastMs;
      if (turn.firstMs <= timestampMs && timestampMs <= lastMs) {
        Neighbors near =
            past.around(
                Math.max(turn.firstMs, timestampMs - turn.fallSilenceMs()),
                timestampMs,
                Math.min(lastMs, timestampMs + turn.fallSilenceMs()));
        return ((near.before != null && value.isBelow(near.before.value()))
                || (near.after != null && near.after.value().isBelow(value)))
            && !past.isSum();
      }
    }
    return false;
  }

  /** Whether a process that overlapped the present one has counted little or nothing beside it. */
  private boolean isRollout(long mark, long timestampMs, CounterValue sent, long endMs) {
    long startMs = ProcessMark.startMs(mark);
    long silenceMs = all.getLast().silenceMs();
    // Any but the newest process may have been refused, and have counted meanwhile.
    if (!ProcessMark.wasZero(mark) || all.stream().anyMatch(turn -> turn.startMs >= startMs)) {
      return false;
    }
    long overlapMs = endMs - startMs;
    boolean isFew = sent.count() <= FEW_EVENTS;
    return (overlapMs <= silenceMs && (overlapMs <= OVERLAP_MAX_MS || isFew))
        || (timestampMs - endMs > silenceMs && (overlapMs <= ROLLOUT_MAX_MS || isFew));
  }

  private @Nullable Accepted takeOver(
      long startMs, long timestampMs, CounterValue sent, long endMs) {
    return sent.isNumber() ? append(endMs, Turn.begin(startMs, timestampMs, sent), sent) : null;
  }

  /** Follows the present process's interval, but not its jitter. */
  private Turns afterPause(long pauseMs) {
    Turn present = all.getLast();
    if (Math.abs(pauseMs - present.intervalMs) <= present.intervalMs / 8) {
      return this;
    }
    long intervalMs = Math.min(pauseMs, Math.max(INTERVAL_GUESS_MAX_MS, 2 * present.intervalMs));
    return with(
        all.size() - 1,
        new Turn(present.startMs, present.firstMs, present.lastMs, intervalMs, present.base));
  }

  /** Judges a retry or a backlog, which may fill the time between turns but ends none. */
  private @Nullable Accepted acceptEarlier(long startMs, long timestampMs, CounterValue sent) {
    int next = all.size();
    while (next > 0 && all.get(next - 1).firstMs > timestampMs) {
      next--;
    }
    Turn before = next == 0 ? null : all.get(next - 1);
    if (before != null && (next == all.size() || timestampMs <= before.lastMs)) {
      return startMs == before.startMs ? accepted(sent, before, this) : null;
    }
    if (before == null && all.size() == TURNS_MAX && hasBase()) {
      return null; // a forgotten turn of another copy may have this time
    }
    Turn after = all.get(next);
    if (before != null && startMs == before.startMs) {
      boolean isOvertaken = after.startMs > startMs && timestampMs > after.startMs;
      return isOvertaken ? null : extend(next - 1, timestampMs, sent);
    }
    if (startMs == after.startMs) {
      boolean beginsAtZero =
          after.base != null && (before == null || !after.base.equals(before.base));
      if (!beginsAtZero) {
        return extend(next, timestampMs, sent);
      }
      // Nothing is below that zero, so the backlog needs a turn of its own. The turn before it must
      // stay, or a later part of the backlog could land among its samples.
      boolean isFree =
          before != null
              && (next > 1 || all.size() < TURNS_MAX)
              && (startMs > before.startMs || timestampMs - before.lastMs > before.silenceMs());
      return isFree && sent.isNumber()
          ? insert(next, Turn.begin(startMs, timestampMs, sent), sent)
          : null;
    }
    if (timestampMs > after.startMs || (before != null && startMs < before.lastMs)) {
      return null;
    }
    CounterValue base = before == null ? null : before.baseFor(sent);
    return insert(next, Turn.begin(startMs, timestampMs, base), sent);
  }

  private @Nullable Accepted extend(int index, long timestampMs, CounterValue sent) {
    Turn turn = all.get(index).including(timestampMs);
    return accepted(sent, turn, with(index, turn));
  }

  private @Nullable Accepted append(long endMs, Turn turn, CounterValue sent) {
    return accepted(sent, turn, appended(endMs, turn));
  }

  private @Nullable Accepted insert(int index, Turn turn, CounterValue sent) {
    return accepted(sent, turn, inserted(index, turn));
  }

  private Turns appended(long endMs, Turn turn) {
    return until(endMs).inserted(all.size(), turn);
  }

  private Turns inserted(int index, Turn turn) {
    List<Turn> more = new ArrayList<>(all);
    more.add(index, turn);
    return new Turns(List.copyOf(more.subList(Math.max(0, more.size() - TURNS_MAX), more.size())));
  }

  private Turns with(int index, Turn turn) {
    List<Turn> changed = new ArrayList<>(all);
    changed.set(index, turn);
    return new Turns(List.copyOf(changed));
  }

  private static @Nullable Accepted accepted(CounterValue sent, Turn turn, Turns turns) {
    CounterValue value = sent.since(turn.base);
    return value == null ? null : new Accepted(value, turns, false);
  }

  /** The base of the turn at this time; null if it has none, or is that of another process. */
  @Nullable CounterValue baseAt(long mark, long timestampMs) {
    for (Turn turn : all.reversed()) {
      if (turn.firstMs <= timestampMs) {
        return turn.startMs == ProcessMark.startMs(mark) ? turn.base : null;
      }
    }
    return null;
  }

  /** Whether any turn is stored from zero, and not as sent. */
  boolean hasBase() {
    return all.stream().anyMatch(turn -> turn.base != null);
  }

  long lastMs() {
    return all.getLast().lastMs;
  }

  /** Makes the last turn say that its series has samples up to this time. */
  Turns until(long endMs) {
    return endMs <= lastMs() ? this : with(all.size() - 1, all.getLast().including(endMs));
  }

  /** Forgets the time after this one. A turn that goes on beyond it keeps its base. */
  Turns upTo(long timeMs) {
    return new Turns(
        all.stream()
            .filter(turn -> turn.firstMs <= timeMs)
            .map(turn ->
                turn.lastMs <= timeMs
                    ? turn
                    : new Turn(
                        turn.startMs, turn.firstMs, turn.firstMs, turn.intervalMs, turn.base))
            .toList());
  }

  /** Writes the section of an image. */
  static void write(HeadSnapshot snapshot, DiskOutput output) throws IOException {
    long refBefore = 0;
    for (int i = 0; i < snapshot.seriesCount(); i++) {
      Turns turns = snapshot.turns(i);
      if (!turns.all.isEmpty()) {
        long ref = snapshot.series(i).ref;
        output.putUvarint(ref - refBefore);
        refBefore = ref;
        output.putBytes(turns.encoded());
      }
    }
    output.putUvarint(0);
  }

  /** What {@link #read} reads. */
  byte[] encoded() {
    List<byte[]> bases = all.stream().map(turn -> encodedBase(turn.base)).toList();
    int bytesMax = 1 + bases.stream().mapToInt(base -> 4 * Uvarint.BYTES_MAX + base.length).sum();
    ByteBuffer output = ByteBuffer.allocate(bytesMax);
    Uvarint.put(output, all.size());
    for (int i = 0; i < all.size(); i++) {
      Turn turn = all.get(i);
      Uvarint.put(output, turn.startMs);
      Uvarint.put(output, turn.firstMs - turn.startMs);
      Uvarint.put(output, turn.lastMs - turn.firstMs);
      Uvarint.put(output, turn.intervalMs);
      output.put(bases.get(i));
    }
    return Arrays.copyOf(output.array(), output.position());
  }

  private static byte[] encodedBase(@Nullable CounterValue base) {
    if (base == null) {
      return new byte[] {BASE_NONE};
    }
    NativeHistogram histogram = base.histogram();
    if (histogram == null) {
      return ByteBuffer.allocate(1 + Long.BYTES).put(BASE_FLOAT).putLong(base.bits()).array();
    }
    byte[] bytes = HistogramEncoding.encode(histogram);
    ByteBuffer output = ByteBuffer.allocate(1 + Uvarint.BYTES_MAX + bytes.length);
    Uvarint.put(output.put(BASE_HISTOGRAM), bytes.length);
    output.put(bytes);
    return Arrays.copyOf(output.array(), output.position());
  }

  /** Reads the turns of one series of an image. */
  static Turns read(FileScanner input) throws IOException {
    List<Turn> turns = new ArrayList<>();
    long endMs = 0;
    for (int count = input.length(TURNS_MAX, "turns"); count > 0; count--) {
      long startMs = input.uvarint();
      long firstMs = startMs + input.uvarint();
      long lastMs = firstMs + input.uvarint();
      if (firstMs <= endMs || lastMs < firstMs) {
        throw input.corrupt("a turn after " + endMs, "one from " + firstMs + " to " + lastMs);
      }
      turns.add(new Turn(startMs, firstMs, lastMs, input.uvarint(), readBase(input)));
      endMs = lastMs;
    }
    return new Turns(List.copyOf(turns));
  }

  private static @Nullable CounterValue readBase(FileScanner input) throws IOException {
    int kind = input.uint8();
    try {
      return switch (kind) {
        case BASE_NONE -> null;
        case BASE_FLOAT -> new CounterValue(input.int64(), null);
        case BASE_HISTOGRAM ->
            new CounterValue(0, HistogramEncoding.decode(input.bytes(input.length("a histogram"))));
        default -> throw input.corrupt("a kind of base from 0 to 2", Integer.toString(kind));
      };
    } catch (IllegalArgumentException e) {
      throw input.corrupt("a histogram before this offset", String.valueOf(e.getMessage()));
    }
  }
}
