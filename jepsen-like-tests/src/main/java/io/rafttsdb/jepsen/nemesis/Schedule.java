package io.rafttsdb.jepsen.nemesis;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;

/**
 * A sequence of faults. Its text form has one line {@code NAME MILLISECONDS SEED} per fault and can
 * be given to a run instead of a seed.
 */
public record Schedule(List<Planned> faults) {

  private static final int HOLD_MIN_MS = 1_500;
  private static final int HOLD_MAX_MS = 6_000;

  /**
   * One fault.
   *
   * @param holdMs how long the fault lasts once it is in effect
   * @param seed for the fault's random choices
   */
  public record Planned(String fault, long holdMs, long seed) {
    @Override
    public String toString() {
      return fault + " " + holdMs + " " + seed;
    }
  }

  public Schedule {
    faults = List.copyOf(faults);
  }

  /**
   * Draws from the groups round-robin, so that a short run covers all groups and a long one all
   * faults of a group equally often. The seed determines the order.
   */
  public static Schedule draw(List<Fault> choice, int count, long seed) {
    if (choice.isEmpty()) {
      throw new IllegalArgumentException("no fault to choose from");
    }
    SplittableRandom random = new SplittableRandom(seed);
    Random order = Random.from(random.split());
    Map<Fault.Group, Deque<Fault>> groups = new EnumMap<>(Fault.Group.class);
    List<Fault> shuffled = new ArrayList<>(choice);
    Collections.shuffle(shuffled, order);
    shuffled.forEach(
        fault -> groups.computeIfAbsent(fault.group(), group -> new ArrayDeque<>()).add(fault));
    List<Planned> planned = new ArrayList<>();
    while (planned.size() < count) {
      List<Deque<Fault>> turn = new ArrayList<>(groups.values());
      Collections.shuffle(turn, order);
      for (Deque<Fault> group : turn) {
        Fault next = group.removeFirst();
        group.addLast(next);
        long holdMs = random.nextInt(HOLD_MIN_MS, HOLD_MAX_MS);
        planned.add(new Planned(next.name(), holdMs, random.nextLong()));
      }
    }
    return new Schedule(planned.subList(0, count));
  }

  /** Inserts each of some faults once, after the given number of rounds. */
  public Schedule with(List<Fault> more, int rounds, long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    List<Planned> all = new ArrayList<>(faults);
    all.addAll(
        rounds,
        more.stream()
            .map(each -> new Planned(each.name(), HOLD_MIN_MS, random.nextLong()))
            .toList());
    return new Schedule(all);
  }

  public static Schedule parse(String text) {
    List<Planned> planned = new ArrayList<>();
    text.lines()
        .filter(line -> !line.isBlank() && !line.startsWith("#"))
        .forEach(line -> {
          String[] words = line.strip().split("\\s+", -1);
          if (words.length != 3) {
            throw new IllegalArgumentException(
                "schedule line \"" + line + "\", expected FAULT MILLISECONDS SEED");
          }
          planned.add(new Planned(words[0], Long.parseLong(words[1]), Long.parseLong(words[2])));
        });
    return new Schedule(planned);
  }

  @Override
  public String toString() {
    return String.join("\n", faults.stream().map(Planned::toString).toList()) + "\n";
  }
}
