package io.rafttsdb.node.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.admission.DiskGauge.DiskPlan;
import io.rafttsdb.node.admission.DiskGauge.DiskPlan.DiskReports;
import io.rafttsdb.node.admission.DiskGauge.DiskState;
import io.rafttsdb.node.admission.DiskGauge.DiskState.Level;
import io.rafttsdb.node.admission.DiskGauge.FreeSpace;
import io.rafttsdb.storage.api.Refusal;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What follows from free bytes. */
final class DiskPlanTest {

  private static DiskState state(Level level) {
    return new DiskState(77, 100, FreeSpace.UNBOUNDED, level);
  }

  @ParameterizedTest
  @CsvSource({
    "ROOM, 100, ROOM",
    "ROOM, 99, LOW",
    "ROOM, 50, LOW",
    "ROOM, 49, FULL",
    "LOW, 100, LOW",
    "LOW, 111, LOW",
    "LOW, 112, ROOM",
    "FULL, 50, LOW",
    "FULL, 112, ROOM"
  })
  void aReserveOf100(Level before, long free, Level after) {
    assertThat(state(before).next(free, 100, FreeSpace.UNBOUNDED))
        .isEqualTo(new DiskState(free, 100, FreeSpace.UNBOUNDED, after));
  }

  /** A disk on which no file can be made is as full as one without a byte. */
  @ParameterizedTest
  @CsvSource({
    "ROOM, 1000, ROOM, 10, 8",
    "ROOM, 999, LOW, 0, 8",
    "ROOM, 499, FULL, 0, 8",
    "ROOM, 49, FULL, 0, 0",
    "LOW, 1124, LOW, 10, 8",
    "LOW, 1125, ROOM, 10, 8"
  })
  void freeFilesCountLikeFreeBytes(
      Level before, long files, Level after, long roomMiB, long urgentMiB) {
    DiskState next = state(before).next(20 << 20, 10 << 20, files);
    assertThat(next.level()).isEqualTo(after);
    assertThat(next.roomBytes()).isEqualTo(roomMiB << 20);
    assertThat(next.urgentBytes()).isEqualTo(urgentMiB << 20);
  }

  @Test
  void theReserveIsTwoSegmentsTheHeadAndTheMargin() {
    assertThat(DiskState.reserve(64, 1000, 7)).isEqualTo(1071);
  }

  private static Set<String> names(int voters) {
    Set<String> names = new TreeSet<>();
    for (int i = 1; i <= voters; i++) {
      names.add("n" + i);
    }
    return names;
  }

  private static Set<String> split(String names) {
    return names.isEmpty() ? Set.of() : Set.of(names.split(" ", -1));
  }

  /** Voters are n1, n2 and so on, n1 leads; who is in no column is silent, but not for Raft. */
  @ParameterizedTest
  @CsvSource({
    "1, ROOM, '',         '',      '',      true,  ''",
    "1, LOW,  '',         '',      '',      false, ''",
    "3, ROOM, 'n2 n3',    '',      '',      true,  ''",
    "3, ROOM, 'n2',       'n3',    '',      true,  ''",
    "3, ROOM, '',         '',      '',      true,  ''",
    "3, ROOM, '',         '',      'n3',    true,  ''",
    "3, ROOM, '',         'n2',    '',      true,  ''",
    "3, ROOM, '',         'n2',    'n3',    false, ''",
    "3, ROOM, '',         'n2 n3', '',      false, ''",
    "3, LOW,  'n2 n3',    '',      '',      true,  'n2 n3'",
    "3, LOW,  '',         '',      '',      true,  ''",
    "3, LOW,  'n3',       'n2',    '',      false, 'n3'",
    "3, LOW,  'n3',       '',      'n2',    false, 'n3'",
    "3, FULL, '',         '',      '',      false, ''",
    "4, ROOM, 'n2',       'n3 n4', '',      false, ''",
    "5, FULL, 'n2 n3 n5', 'n4',    '',      false, 'n2 n3 n5'",
    "3, ROOM, 'n8',       'n8 n9', 'n7 n9', true,  ''"
  })
  void aLeader(
      int voters,
      Level own,
      String room,
      String full,
      String absent,
      boolean takesSamples,
      String handOverTo) {
    DiskReports words = new DiskReports(split(room), split(full), split(absent));
    DiskPlan plan = DiskPlan.ofLeader(state(own), "n1", names(voters), words);

    assertThat(plan.refusal().isEmpty()).as("%s", plan.refusal()).isEqualTo(takesSamples);
    assertThat(String.join(" ", plan.handOverTo())).isEqualTo(handOverTo);
    assertThat(plan.stops()).isFalse();
  }

  @Test
  void aRefusalSaysWhatIsKnown() {
    DiskReports words = new DiskReports(Set.of(), Set.of("n2"), Set.of("n3"));
    assertThat(DiskPlan.ofLeader(state(Level.LOW), "n1", names(3), words))
        .isEqualTo(
            new DiskPlan(
                Refusal.because(
                    "low disk: less than the reserve is left on n1, n2, and n3 can't be"
                        + " reached; 2 of"
                        + " 3 nodes must have enough disk space. Free or add disk space,"
                        + " or shorten the retention;"
                        + " n1 has 77 bytes free and keeps 100 in reserve"),
                List.of(),
                false));
  }

  /** This node is n1. */
  @ParameterizedTest
  @CsvSource({
    "ROOM, 3, 'n2 n3',    false",
    "LOW,  3, 'n2 n3',    false",
    "FULL, 3, 'n2 n3',    true",
    "FULL, 3, 'n1 n2',    false",
    "FULL, 3, 'n2',       false",
    "FULL, 3, 'n2 n9',    false",
    "FULL, 3, '',         false",
    "FULL, 1, '',         false",
    "FULL, 2, 'n2',       false",
    "FULL, 4, 'n2 n3 n4', true",
    "FULL, 5, 'n2 n3',    false",
    "FULL, 5, 'n2 n3 n4', true"
  })
  void aFollowerStopsWhereTheOthersAreEnough(Level own, int voters, String room, boolean stops) {
    assertThat(DiskPlan.ofFollower(state(own), "n1", names(voters), split(room)))
        .isEqualTo(new DiskPlan(Optional.empty(), List.of(), stops));
  }

  /**
   * Followers that get full one after the other, each step of each at any time: says that it is
   * full, asks the others one by one, decides. Whatever the order, a majority stays.
   */
  @ParameterizedTest
  @ValueSource(ints = {2, 3, 4, 5, 7})
  void neverTooManyStop(int voters) {
    Random random = new Random(voters);
    List<String> names = List.copyOf(names(voters));
    int stoppedMost = 0;
    for (int run = 0; run < 5000; run++) {
      Set<String> full = new TreeSet<>();
      Set<String> stopped = new TreeSet<>();
      Map<String, Set<String>> heard = new HashMap<>();
      Map<String, Integer> steps = new HashMap<>();
      for (int step = 0; step < 3 * voters * voters; step++) {
        String node = names.get(random.nextInt(voters));
        int done = steps.merge(node, 1, Integer::sum) - 1;
        if (done == 0) {
          full.add(node);
        } else if (done <= voters) {
          String asked = names.get(done - 1);
          if (!full.contains(asked) && !stopped.contains(asked)) {
            heard.computeIfAbsent(node, _ -> new TreeSet<>()).add(asked);
          }
        } else if (DiskPlan.ofFollower(
                state(Level.FULL), node, names(voters), heard.getOrDefault(node, Set.of()))
            .stops()) {
          stopped.add(node);
        }
      }
      assertThat(voters - stopped.size()).isGreaterThan(voters / 2);
      stoppedMost = Math.max(stoppedMost, stopped.size());
    }
    assertThat(stoppedMost).isEqualTo((voters - 1) / 2);
  }
}
