package io.rafttsdb.node.placement;

import static io.rafttsdb.node.placement.SimulatedCluster.id;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.testing.SeededTest;
import io.rafttsdb.testing.Slow;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The planner and the shards' leaders with 48 nodes and 96 shards, under random failures. */
@Slow
final class LargeClusterTest {
  private static final int NODES = 48;

  @SeededTest(value = 1, all = 12)
  void convergesAndRemovesNoCopyBeforeItsSuccessorVotes(long seed) {
    int replicas = seed % 3 == 2 ? 5 : 3;
    String zones = List.of("abc", "a", "aabbccd", "aaabb").get((int) (seed % 4));
    SimulatedCluster cluster = new SimulatedCluster(seed, 42, 96, replicas, 3);
    Random random = new Random(seed);
    List<String> shuffled =
        new ArrayList<>(IntStream.range(0, NODES).mapToObj(SimulatedCluster::id).toList());
    Collections.shuffle(shuffled, random);
    for (int i = 0; i < NODES; i++) {
      cluster.zones.put(shuffled.get(i), "" + zones.charAt(i % zones.length()));
    }

    for (int event = 0; event < 50; event++) {
      disturb(cluster, random);
      for (int rounds = random.nextInt(8); rounds > 0; rounds--) {
        cluster.round(0.5);
      }
    }
    IntStream.range(cluster.members.size(), NODES).forEach(node -> cluster.members.add(id(node)));
    cluster.down.clear();
    cluster.spareDisk.clear();
    assertSettles(cluster);

    cluster.down.add(shuffled.getFirst());
    cluster.dead.addAll(cluster.down);
    assertSettles(cluster);
  }

  private static void disturb(SimulatedCluster cluster, Random random) {
    String node = cluster.members.get(random.nextInt(cluster.members.size()));
    switch (random.nextInt(12)) {
      case 0, 1, 2 -> cluster.down.add(node);
      case 3, 4 -> cluster.dead.addAll(cluster.down);
      case 5 -> {
        cluster.down.removeIf(_ -> random.nextInt(4) > 0);
        cluster.dead.retainAll(cluster.down);
      }
      case 6 -> cluster.loseDirectories(node);
      case 7 -> cluster.elect();
      case 8 -> cluster.table = cluster.table.withDraining(List.of(node));
      case 9 -> cluster.spareDisk.put(node, 0L);
      case 10 -> {
        if (cluster.members.size() < NODES) {
          cluster.members.add(id(cluster.members.size()));
        }
      }
      default -> {
        List<String> zone =
            cluster.members.stream()
                .filter(each -> Objects.equals(cluster.zones.get(each), cluster.zones.get(node)))
                .toList();
        cluster.down.addAll(zone);
        IntStream.range(0, 4).forEach(_ -> cluster.round(0.5));
        zone.forEach(cluster.down::remove);
      }
    }
  }

  private static void assertSettles(SimulatedCluster cluster) {
    cluster.settle();
    Placement table = cluster.table;
    List<String> usable =
        cluster.survey().eligible().stream().filter(node -> !cluster.down.contains(node)).toList();
    Map<String, LongSummaryStatistics> byZone =
        usable.stream()
            .collect(
                Collectors.groupingBy(
                    table::zoneOf, Collectors.summarizingLong(cluster::shardsOn)));
    assertThat(byZone.values())
        .allMatch(counts -> counts.getMax() - counts.getMin() < 2)
        .allMatch(counts -> counts.getMax() <= Planner.SHARDS_PER_NODE_MAX);
    for (ShardRow row : table.rows()) {
      assertThat(row.wanted()).hasSize(table.replicas()).isSubsetOf(usable);
      Map<String, Long> copies =
          row.wanted().stream()
              .collect(Collectors.groupingBy(table::zoneOf, Collectors.counting()));
      long most = Collections.max(copies.values());
      byZone.forEach((zone, counts) ->
          assertThat(
                  copies.getOrDefault(zone, 0L) >= most - 1
                      || counts.getMin() == Planner.SHARDS_PER_NODE_MAX)
              .as("zone %s has its share of %s, or is full", zone, copies)
              .isTrue());
    }
  }
}
