package io.rafttsdb.node.placement;

import io.rafttsdb.raft.Member;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Sorted lists of member ids. */
public final class Ids {
  private Ids() {}

  public static List<String> of(List<Member> members) {
    return members.stream().map(Member::id).sorted().toList();
  }

  static List<String> only(List<String> nodes, Predicate<String> test) {
    return nodes.stream().filter(test).toList();
  }

  static List<String> without(List<String> nodes, List<String> others) {
    return only(nodes, node -> !others.contains(node));
  }

  static List<String> both(List<String> first, List<String> second) {
    return Stream.concat(first.stream(), second.stream()).distinct().sorted().toList();
  }

  static List<String> names(List<String> nodes) {
    return nodes.stream().map(Member::nameOf).toList();
  }
}
