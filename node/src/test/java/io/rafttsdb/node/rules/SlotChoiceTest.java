package io.rafttsdb.node.rules;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.rules.file.RuleFile;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.rules.state.Carryover;
import io.rafttsdb.node.rules.state.Carryover.Gap;
import io.rafttsdb.node.rules.state.GroupKey;
import io.rafttsdb.node.rules.state.GroupStatus;
import io.rafttsdb.node.rules.state.SlotPlan;
import io.rafttsdb.node.rules.state.SlotStore.Slot;
import io.rafttsdb.node.rules.state.StoredGroup;
import io.rafttsdb.node.settings.RuleSettings;
import io.rafttsdb.storage.model.RequestBudget;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a group that has fallen behind evaluates next, and what it records meanwhile. */
final class SlotChoiceTest {

  private static final long MINUTE_MS = 60_000;
  private static final SlotPlan PLAN =
      new SlotPlan(new GroupKey("ns", "g"), 10_000, 0, 60 * MINUTE_MS);
  private static final long LAST_MS = PLAN.lastMs(1_800_000_000_000L);

  private static GroupStatus status(long slotMs, int slowSlots) {
    return new GroupStatus(
        slotMs,
        slotMs,
        "a",
        slotMs,
        0,
        0,
        List.of(),
        List.of(),
        Carryover.NONE.withSlowSlots(slowSlots));
  }

  @Test
  void aGroupCatchesUpInOrderWithinItsLimit() {
    assertThat(SlotChoice.next(PLAN, status(LAST_MS, 0), LAST_MS + 35_000, 0, true))
        .isEqualTo(new SlotChoice(LAST_MS + 10_000, 0, null, false));
  }

  @Test
  void beyondTheLimitAGroupLeavesAGap() {
    assertThat(SlotChoice.next(PLAN, status(LAST_MS, 0), LAST_MS + 95_000, 0, false))
        .isEqualTo(
            new SlotChoice(
                LAST_MS + 90_000, 0, new Gap(LAST_MS + 10_000, LAST_MS + 80_000), false));
  }

  @Test
  void afterAnOutageThePastWaitsForAllSenders() {
    long nowMs = LAST_MS + 45_000;

    assertThat(SlotChoice.next(PLAN, status(LAST_MS, 0), nowMs, nowMs, true))
        .isEqualTo(
            new SlotChoice(LAST_MS + 40_000, 0, new Gap(LAST_MS + 10_000, LAST_MS + 30_000), true));
  }

  @Test
  void aLongIntervalHasExtraSlotsWhileABacklogArrives() {
    SlotPlan hourly = new SlotPlan(PLAN.key(), 60 * MINUTE_MS, 0, 60 * MINUTE_MS);
    long lastMs = hourly.lastMs(LAST_MS);
    GroupStatus waiting =
        status(lastMs, 0).with(new Carryover(0, lastMs, null, false, Map.of(), 0));

    assertThat(SlotChoice.next(hourly, waiting, lastMs + 31_000, 0, true).slotMs())
        .isEqualTo(lastMs + 31_000);
    assertThat(hourly.dueMs(status(lastMs, 0))).isEqualTo(lastMs + 60 * MINUTE_MS);
  }

  @Test
  void aSlowGroupSkipsAndCounts() {
    assertThat(SlotChoice.next(PLAN, status(LAST_MS, 2), LAST_MS + 35_000, 0, true))
        .isEqualTo(new SlotChoice(LAST_MS + 30_000, 2, null, false));
  }

  @Test
  void anHourlyGroupDoesNotAlertForTheSlotThatItMissed() {
    SlotPlan hourly = new SlotPlan(PLAN.key(), 60 * MINUTE_MS, 0, 60 * MINUTE_MS);
    long lastMs = hourly.lastMs(LAST_MS);
    long missedMs = lastMs + 60 * MINUTE_MS;
    long nowMs = missedMs + 20 * MINUTE_MS;

    assertThat(SlotChoice.next(hourly, status(lastMs, 0), nowMs, nowMs, true))
        .isEqualTo(new SlotChoice(nowMs, 0, new Gap(missedMs, missedMs), true));
  }

  @Test
  void theWaitForABacklogEndsWhenNoOldSamplesCome() {
    Backlog backlog = new Backlog();
    backlog.outageEnded(LAST_MS);
    backlog.saw(LAST_MS - 5 * MINUTE_MS, LAST_MS + 50_000);
    backlog.saw(LAST_MS + 95_000, LAST_MS + 100_000);

    assertThat(backlog.isExpected(LAST_MS + 109_000)).isTrue();
    assertThat(backlog.isExpected(LAST_MS + 110_000)).isFalse();
    backlog.saw(LAST_MS, LAST_MS + 10 * MINUTE_MS);
    assertThat(backlog.isExpected(LAST_MS + 10 * MINUTE_MS)).isFalse();
  }

  @Test
  void anOutageThatAClockNotedWhileItWasAheadHidesNoLaterOne() {
    Backlog backlog = new Backlog();
    backlog.outageEnded(9_000_000);

    backlog.available(1_000_000);
    backlog.outageEnded(2_000_000);

    assertThat(backlog.isExpected(2_000_000)).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"shop, 5, false", "shop, 50, true", "'', 5, true"})
  void aTenantsLateGroupShowsAnOutageOnlyIfNoOtherWentOn(
      String owner, long otherAgoS, boolean isOutage) {
    RuleGroup group =
        RuleFile.parseStored(
                "groups: [{name: g, interval: 10s, rules: []}]", RequestBudget.UNLIMITED)
            .getFirst();
    StoredGroup late = new StoredGroup(owner, "n", group, 1);
    long nowMs = LAST_MS + 5 * MINUTE_MS;
    Map<GroupKey, Slot> slots =
        Map.of(
            late.key(),
            new Slot(status(LAST_MS, 0), 1),
            new GroupKey("blog", "n", "g"),
            new Slot(status(nowMs - 1000 * otherAgoS, 0), 1));

    assertThat(SlotChoice.showOutage(List.of(late), slots, RuleSettings.DEFAULT, nowMs, nowMs))
        .isEqualTo(isOutage);
  }
}
