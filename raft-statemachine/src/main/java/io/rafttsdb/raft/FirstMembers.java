package io.rafttsdb.raft;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What Ratis takes for the members if it finds none in its files.
 *
 * @param voters none if the replica begins as a listener
 */
public record FirstMembers(Member self, List<Member> voters) {
  public FirstMembers {
    voters = List.copyOf(voters);
  }

  /**
   * Whether they still hold at a snapshot. Its manifest does not tell voters from listeners, and
   * may omit listeners, so equal ids suffice only for a new fork or copy, and for a single node.
   *
   * @param ids of the members in the manifest; none for the empty state
   * @param isNew whether nothing shows that the replica has run
   */
  boolean holdAt(Set<String> ids, boolean isNew) {
    if (ids.isEmpty()) {
      return true;
    }
    if (voters.isEmpty()) {
      return isNew;
    }
    return (isNew || voters.size() == 1)
        && ids.equals(voters.stream().map(Member::id).collect(Collectors.toSet()));
  }
}
