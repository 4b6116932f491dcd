package io.rafttsdb.jepsen.nemesis;

import java.util.List;
import java.util.stream.Stream;

/** The catalogue of faults. Its order determines which schedule a seed produces. */
public final class Faults {

  private static final List<Fault> ALL =
      Stream.of(
              NetworkFaults.all(),
              Crashes.all(),
              DiskFaults.all(),
              Damages.all(),
              Clocks.all(),
              List.of(Crashes.STARVATION),
              Members.all())
          .flatMap(List::stream)
          .toList();

  private Faults() {}

  public static List<Fault> all() {
    return ALL;
  }

  public static Fault named(String name) {
    return ALL.stream()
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
