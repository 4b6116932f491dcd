package io.rafttsdb.raft;

import io.rafttsdb.command.Stamp;
import io.rafttsdb.raft.check.ConsistencyReport;
import io.rafttsdb.raft.check.DigestReport;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.util.Map;

/**
 * Asks other members for their versions, built blocks, digests and state hashes. Calls may be
 * interrupted; an IOException means that the peer does not answer.
 */
public interface PeerReports {

  default int knownVersion(Member peer) throws IOException, InterruptedException {
    throw new IOException(peer.name() + " did not report which cluster versions it supports");
  }

  /** The cluster version that all founders said they know when they formed the cluster. */
  default int foundersVersion() {
    return ClusterVersions.NONE;
  }

  /** The peer's {@link ReplicaChecks#builtBlocks}. */
  Map<Ulid, BlockFacts> builtBlocks(Member peer) throws IOException, InterruptedException;

  /** The peer's {@link ReplicaChecks#digestReport}. */
  DigestReport digestReport(Member peer, Stamp own) throws IOException, InterruptedException;

  /** The peer's {@link ReplicaChecks#checkReport}. */
  ConsistencyReport checkReport(Member peer) throws IOException, InterruptedException;
}
