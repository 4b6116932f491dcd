package io.rafttsdb.jepsen;

import java.nio.file.Path;
import java.util.List;

/** Where the nodes of a cluster run. */
public interface Ground {

  /** Allocates the addresses of a node; numbers count from 1. Called once per node. */
  Member member(int number);

  /** The command line that starts the node. */
  List<String> command(Member member, Path config);
}
