package io.rafttsdb.node.peer;

import io.rafttsdb.node.http.PeerName;
import io.rafttsdb.raft.Member;
import java.util.UUID;

/**
 * The address of another node, and the node that is expected to answer there. {@link PeerTransport}
 * accepts nothing else, so that no new call can forget the name.
 *
 * @param address host:port of its HTTP server
 */
public record PeerAddress(String address, PeerName name) {

  public static PeerAddress of(UUID cluster, Member member) {
    return new PeerAddress(
        member.httpAddress(),
        new PeerName(cluster.toString(), member.name(), member.incarnation()));
  }

  @Override
  public String toString() {
    return name.shown() + " at " + address;
  }
}
