package io.rafttsdb.node.cluster.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.config.Address;
import io.rafttsdb.node.config.MemberAddress;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.storage.api.Refusal;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Who may join. */
final class MembershipRulesTest {

  private static Member member(int number, String host) {
    return new Member("node" + number, "a" + number, host + ":10090", host + ":9090");
  }

  private static Membership voters(int count) {
    List<Member> voters = new ArrayList<>();
    for (int i = 1; i <= count; i++) {
      voters.add(member(i, "h" + i));
    }
    return new Membership(7, true, voters, List.of());
  }

  private static MemberAddress node(String name, String http, String raft) {
    return new MemberAddress(name, Address.parse(http), Address.parse(raft));
  }

  @ParameterizedTest
  @CsvSource({
    "node4, h4:9090, h4:10090, ''",
    "node4, h2:9090, h4:10090, node2 has one of the addresses",
    "node4, h4:9090, h2:9090,  node2 has one of the addresses",
    "node4, h4:9090, 127.0.0.1:10090, is on loopback",
    "node4, h4:9090, localhost:10090, is on loopback",
    "node4, 0.0.0.0:9090, h4:10090, no other node can reach",
    "node2, h4:9090, h4:10090, the cluster has a member node2"
  })
  void additionsToAThreeNodeClusterAreValidated(
      String name, String http, String raft, String refusal) {
    Optional<Refusal> found =
        MembershipRules.addRefusal(voters(3), node(name, http, raft), "b4", true);
    if (refusal.isEmpty()) {
      assertThat(found).isEmpty();
    } else {
      assertThat(found.orElseThrow().reason()).contains(refusal);
    }
  }

  @Test
  void addingAnExistingMemberAgainIsAllowed() {
    assertThat(
            MembershipRules.addRefusal(voters(3), node("node2", "h2:9090", "h2:10090"), "a2", true))
        .isEmpty();
  }

  @Test
  void aClusterIsLimitedToNineMembers() {
    MemberAddress node = node("node10", "h10:9090", "h10:10090");
    assertThat(MembershipRules.addRefusal(voters(8), node, "b", true)).isEmpty();
    assertThat(MembershipRules.addRefusal(voters(9), node, "b", true).orElseThrow().reason())
        .contains("9 members, and the limit is 9");
  }

  @Test
  void aReplacementMayReuseTheAddresses() {
    MemberAddress same = node("node2", "h2:9090", "h2:10090");
    assertThat(MembershipRules.addressRefusal(voters(3), same)).isEmpty();
  }

  @Test
  void withAFixedNumberOfCopiesListenersCountAsMembers() {
    List<Member> all = voters(48).voters();
    MemberAddress node = node("new", "new:9090", "new:10090");
    Membership full = new Membership(1, true, all.subList(0, 5), all.subList(5, 48));
    Membership almost = new Membership(1, true, all.subList(0, 5), all.subList(5, 47));
    assertThat(MembershipRules.addRefusal(almost, node, "b", false)).isEmpty();
    assertThat(MembershipRules.addRefusal(full, node, "b", false).orElseThrow().reason())
        .endsWith("the limit is 48");
    assertThat(
            MembershipRules.addRefusal(full, node("node9", "h9:9090", "h9:10090"), "b", false)
                .orElseThrow()
                .reason())
        .contains("replace-node");
  }
}
