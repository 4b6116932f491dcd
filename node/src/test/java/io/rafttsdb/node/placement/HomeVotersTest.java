package io.rafttsdb.node.placement;

import static io.rafttsdb.node.placement.SimulatedCluster.id;
import static io.rafttsdb.node.placement.SimulatedCluster.member;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.shard.NodeReport;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ReplicaReport;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class HomeVotersTest {
  /** A letter is a node's zone, in upper case if the node votes. The first node leads. */
  @ParameterizedTest
  @CsvSource({
    "AAAaaa, -1, AAAAAa",
    "AAAAAAA, -1, AAAAAAA",
    "AAAAab, -1, AAAAaB",
    "ABCa, -1, ABCa",
    "ABCab, -1, ABCAB",
    "AAABC, -1, AaaBC",
    "AAAAAbbc, -1, AAaaaBBC",
    "AAAbc, -1, AaaBC",
    "AAbc, -1, AaBC",
    "AAAAAa, 1, AaAAAA",
    "AABBCac, 4, AABBcaC",
    "AABBCa, 4, AABBcA",
    "AAABC, 4, AAABc",
    "AaaBC, 4, AAABc",
    "AAAA, 3, AAAa",
    "ABC, 2, ABC"
  })
  void votesGoToLiveNodesAcrossZones(String before, int dead, String after) {
    String nodes = before;
    for (int step = 0; step < 8; step++) {
      nodes = next(nodes, dead);
    }
    assertThat(nodes).isEqualTo(after).isEqualTo(next(nodes, dead));
  }

  @ParameterizedTest
  @CsvSource({"AAAAAa, 1, 2, AaAAAA", "AAAAAa, 1, 1, AAAAAa", "AABC, -1, 1, AABC"})
  void aVoterThatIsBeingReplacedKeepsItsVoteAndHoldsUpNoOtherWhileItRuns(
      String before, int dead, int replaced, String after) {
    Member successor = new Member(member(id(replaced)).name(), "b", "new:1", "new:2");
    assertThat(next(next(before, dead, successor), dead, successor)).isEqualTo(after);
  }

  private static String next(String nodes, int dead, Member... replacements) {
    List<Member> voters = new ArrayList<>();
    List<Member> listeners = new ArrayList<>();
    Map<String, String> zones = new HashMap<>();
    Map<String, NodeReport> reports = new HashMap<>();
    ReplicaReport home =
        new ReplicaReport(
            0,
            ReplicaReport.State.RUNNING,
            "",
            "",
            new ReplicaReport.Group(false, true, false, 1, List.of(), false),
            ReplicaReport.Size.NONE);
    for (int i = 0; i < nodes.length(); i++) {
      (Character.isUpperCase(nodes.charAt(i)) ? voters : listeners).add(member(id(i)));
      String zone = "" + Character.toLowerCase(nodes.charAt(i));
      zones.put(id(i), zone);
      reports.put(id(i), new NodeReport(id(i), 1, 0, 0, List.of(home), zone, 0));
    }
    reports.remove(id(dead));
    listeners.addAll(List.of(replacements));
    Placement table = new SimulatedCluster(1, 3, 1, 3).table.withZones(zones);
    List<Member> next =
        HomeVoters.next(
            new Survey(
                table,
                new Membership(1, true, voters, listeners),
                reports,
                dead < 0 ? Map.of() : Map.of(id(dead), Map.of(0, Duration.ofDays(1)))),
            id(0));
    SimulatedCluster.assertOneVoterChanges(voters, next);
    return IntStream.range(0, nodes.length())
        .mapToObj(SimulatedCluster::id)
        .map(id ->
            next.contains(member(id))
                ? table.zoneOf(id).toUpperCase(Locale.ROOT)
                : table.zoneOf(id))
        .collect(Collectors.joining());
  }
}
