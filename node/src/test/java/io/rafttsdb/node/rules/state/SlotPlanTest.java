package io.rafttsdb.node.rules.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.rules.state.SlotPlan.Next;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class SlotPlanTest {

  private static final long NOW_MS = 1_800_000_000_000L;
  private static final long MINUTE_MS = 60_000;

  private static SlotPlan plan(String group) {
    return new SlotPlan(new GroupKey("ns", group), MINUTE_MS, 0, 60 * MINUTE_MS);
  }

  @Test
  void aNewGroupBeginsWithItsPresentSlot() {
    Next first = plan("g").next(null, NOW_MS);
    assertThat(first.missed()).isZero();
    assertThat(first.slotMs()).isBetween(NOW_MS - MINUTE_MS + 1, NOW_MS);
    assertThat(plan("g").next(null, first.slotMs())).isEqualTo(first);
  }

  @Test
  void slotsFollowEachOtherWheneverTheyAreAskedFor() {
    long slotMs = plan("g").next(null, NOW_MS).slotMs();
    for (long laterMs : new long[] {0, MINUTE_MS, 59 * MINUTE_MS}) {
      assertThat(plan("g").next(slotMs, slotMs + laterMs))
          .isEqualTo(new Next(slotMs + MINUTE_MS, 0));
    }
  }

  @Test
  void slotsThatAreTooOldAreSkippedAndCounted() {
    long slotMs = plan("g").next(null, NOW_MS).slotMs();
    long nowMs = slotMs + 100 * MINUTE_MS;
    Next next = plan("g").next(slotMs, nowMs);
    assertThat(next.slotMs()).isEqualTo(nowMs - 59 * MINUTE_MS);
    assertThat(next.missed()).isEqualTo(40);
  }

  @Test
  void aTakeoverDoesNotWaitForFurtherMembersThatAreDown() {
    List<String> order = List.of("a", "b", "c", "d", "e");

    assertThat(SlotPlan.turnOf("a", order, Set.of("b", "c", "d", "e"))).isZero();
    assertThat(SlotPlan.turnOf("e", order, Set.of("a", "b", "c", "d"))).isEqualTo(4);
    assertThat(SlotPlan.turnOf("c", order, Set.of("d", "e"))).isOne();
    assertThat(SlotPlan.turnOf("e", order, Set.of("c"))).isEqualTo(2);
  }

  @Test
  void groupsAreSpreadOverMembersAndTime() {
    List<String> members = List.of("a", "b", "c");
    Map<String, Integer> firsts = new HashMap<>();
    Map<Long, Integer> phases = new HashMap<>();
    for (int i = 0; i < 300; i++) {
      SlotPlan plan = plan("g" + i);
      assertThat(plan.order(members)).containsExactlyInAnyOrderElementsOf(members);
      assertThat(plan.order(List.of("c", "b", "a"))).isEqualTo(plan.order(members));
      firsts.merge(plan.order(members).getFirst(), 1, Integer::sum);
      phases.merge(plan.next(null, NOW_MS).slotMs() / 1000 % 60 / 20, 1, Integer::sum);
    }
    assertThat(firsts.values()).hasSize(3).allMatch(count -> count > 60);
    assertThat(phases.values()).hasSize(3).allMatch(count -> count > 60);
  }
}
