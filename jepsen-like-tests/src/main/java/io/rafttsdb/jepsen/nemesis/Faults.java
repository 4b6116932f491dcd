package io.rafttsdb.jepsen.nemesis;

import java.util.List;
import java.util.stream.Stream;

/** The catalogue of faults. Its order determines which schedule a seed produces. */
public final class Faults {

  private static final List<Fault> LONG = List.of(Crashes.LONG_OUTAGE, Crashes.SHORTAGE);

  private static final List<Fault> ALL =
      Stream.of(
              NetworkFaults.all(),
              Crashes.all(),
              DiskFaults.all(),
              Damages.all(),
              Clocks.all(),
              List.of(Crashes.STARVATION),
              Members.all(),
              LONG)
          .flatMap(List::stream)
          .toList();

  private Faults() {}

  public static List<Fault> all() {
    return ALL;
  }

  /** Those that a quick session has time for. */
  public static List<Fault> brief() {
    return ALL.stream().filter(fault -> !LONG.contains(fault)).toList();
  }

  /** Those after which a node always has to heal itself. */
  public static List<Fault> healed() {
    return Stream.of("rot-in-log", "wiped-disk", "older-disk").map(Faults::named).toList();
  }

  public static Fault named(String name) {
    return Stream.of(ALL, Scaling.steps(), MemberChanges.all())
        .flatMap(List::stream)
        .filter(fault -> fault.name().equals(name))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "no fault "
                    + name
                    + ", expected one of "
                    + ALL.stream().map(Fault::name).toList()));
  }
}
