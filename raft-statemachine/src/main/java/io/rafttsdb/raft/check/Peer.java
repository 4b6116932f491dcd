package io.rafttsdb.raft.check;

import java.util.Comparator;

/** What the checks need to know about a member of the group. */
public interface Peer {

  Comparator<Peer> BY_NAME = Comparator.comparing(Peer::name).thenComparing(Peer::incarnation);

  /** Identity in the Raft group. */
  String id();

  String name();

  /** Differs between the lives of a node that has lost its disk. */
  String incarnation();

  String httpAddress();
}
