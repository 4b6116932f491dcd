package io.rafttsdb.client;

import java.io.IOException;
import java.util.List;

/**
 * The members of the cluster.
 *
 * @param settled false during a membership change
 * @param change the change in progress and its state; empty if there is none
 */
public record Membership(boolean settled, String change, List<Member> members) {

  public Membership {
    members = List.copyOf(members);
  }

  /**
   * A node of the cluster.
   *
   * @param http {@code HOST:PORT}
   * @param role {@code voter}, or {@code listener} while it is being added
   * @param lag committed entries that it has yet to apply; -1 if it does not answer
   * @param silentMs for how long it has not answered the leader; -1 if unknown
   */
  public record Member(
      String name, String http, String role, boolean isLeader, long lag, long silentMs) {}

  static Membership of(Json json) throws IOException {
    List<Member> members =
        json.get("members")
            .list(member ->
                new Member(
                    member.get("name").text(),
                    member.get("http").text(),
                    member.get("role").text(),
                    member.get("leader").truth(),
                    member.get("lag").numberOr(-1),
                    member.get("silentMs").numberOr(-1)));
    return new Membership(json.get("settled").truth(), json.get("change").text(), members);
  }
}
