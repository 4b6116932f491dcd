package io.rafttsdb.node.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.placement.SimulatedMembers.Command;
import io.rafttsdb.node.placement.SimulatedMembers.Layout;
import io.rafttsdb.testing.SeededTest;
import java.util.List;
import java.util.Random;

/**
 * Drives the real deciders through joins, replacements, drains, removals and healings, while nodes
 * crash, blocks arrive slowly or get damaged, disks are rolled back, and nodes return after they
 * were given up. The deciders keep no state between steps, so a crash of a leader can fall between
 * any two.
 */
final class MembersSimulationTest {

  @SeededTest(value = 30, quick = 6, regressions = 714025028)
  void noEntryOrBlockLosesItsMajorityAndAllShardsEndWhole(long seed) {
    SimulatedMembers cluster = new SimulatedMembers(layout(seed), new Random(seed));
    for (int command = 0; command < 10; command++) {
      cluster.command();
    }
    cluster.awaitWhole();
  }

  @SeededTest(value = 18, quick = 6, regressions = 436905148)
  void damagedNodesHealOneAtATimeAndGiveUpOnlySpareFiles(long seed) {
    Random random = new Random(seed);
    SimulatedMembers cluster = new SimulatedMembers(layout(seed), random);
    HealingLedger ledger = new HealingLedger(cluster);
    SimulatedHealing healing = new SimulatedHealing(cluster, ledger, random);
    cluster.eachRound = healing::round;
    for (int incident = 0; ledger.deletions() < 5; incident++) {
      assertThat(incident).as("incidents, of which too few were healed").isLessThan(100);
      healing.damageSoon(1 + random.nextInt(2));
      switch (random.nextInt(6)) {
        case 0 -> {}
        case 1 -> healing.interruptReplaceNode();
        default -> cluster.command();
      }
      cluster.await("healing", healing::isOver);
      cluster.awaitWhole();
    }
  }

  @SeededTest(value = 12, quick = 3)
  void afterARollbackTheNewestDiskIsKeptAndLaterDamageHeals(long seed) {
    Random random = new Random(seed);
    SimulatedMembers cluster = new SimulatedMembers(layout(seed), random);
    SimulatedHealing healing = new SimulatedHealing(cluster, new HealingLedger(cluster), random);
    cluster.eachRound = healing::round;
    for (int incident = 0; incident < 2; incident++) {
      cluster.command();
      cluster.awaitWhole();
      healing.rollBack();
      cluster.await("the replacement", healing::isOver);
      cluster.awaitWhole();
      healing.damageSoon(1);
      cluster.await("healing", healing::isOver);
      cluster.awaitWhole();
    }
  }

  /** The seed chooses the kind of change, and after how many of its steps the upgrade begins. */
  @SeededTest(value = 40, quick = 10)
  void aChangeThatTheLastReleaseBeganIsFinishedOrSafelyAbandoned(long seed) {
    Random random = new Random(seed);
    SimulatedMembers cluster = SimulatedMembers.ofLastRelease(random);
    cluster.command(Command.ADD, "");
    cluster.awaitWhole();
    cluster.upgradeAfter(1 + Math.floorMod(seed / 5, 8));
    cluster.command(
        List.of(Command.values()).get(Math.floorMod(seed, 5)), cluster.any(cluster.home.members()));
    finishUpgrade(cluster);
    cluster.command();
    cluster.awaitWhole();
  }

  @SeededTest(value = 18, quick = 6)
  void aHealingThatTheLastReleaseBeganIsFinished(long seed) {
    Random random = new Random(seed);
    SimulatedMembers cluster = SimulatedMembers.ofLastRelease(random);
    SimulatedHealing healing = new SimulatedHealing(cluster, new HealingLedger(cluster), random);
    cluster.eachRound = healing::round;
    cluster.upgradeAfter(Math.floorMod(seed / 2, 9));
    if (seed % 2 == 0) {
      healing.damageSoon(1);
    } else {
      healing.interruptReplaceNode();
    }
    cluster.await("healing", healing::isOver);
    finishUpgrade(cluster);
  }

  private static void finishUpgrade(SimulatedMembers cluster) {
    cluster.upgradeAfter(0);
    cluster.await("the first table", cluster::hasTable);
    cluster.awaitWhole();
  }

  private static Layout layout(long seed) {
    return List.of(Layout.values()).get(Math.floorMod(seed, 3));
  }
}
