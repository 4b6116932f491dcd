package io.rafttsdb.node.cluster;

/** The paths, parameters and headers that the asking and the answering node both name. */
final class PeerPaths {

  static final String IDENTITY = "/api/v1/cluster/bootstrap/identity";
  static final String PREPARE = "/api/v1/cluster/bootstrap/prepare";
  static final String INVITATION = "/api/v1/cluster/bootstrap/invitation";
  static final String STARTS = "/api/v1/cluster/bootstrap/starts";
  static final String MEMBERS = "/api/v1/cluster/members";
  static final String BLOCKS = "/api/v1/cluster/blocks";
  static final String BUILT = "/api/v1/cluster/blocks/built";
  static final String CHECK = "/api/v1/cluster/check";
  static final String DIGEST = "/api/v1/cluster/digest";

  /** The highest cluster version that the node knows. */
  static final String VERSION_HEADER = "X-Raft-Tsdb-Knows-Version";

  static final String SNAPSHOT = "/api/v1/cluster/snapshot";
  static final String SNAPSHOT_FILE = "/api/v1/cluster/snapshot/file";
  static final String BLOCK = "/api/v1/cluster/block/{ulid}";
  static final String BLOCK_FILE = "/api/v1/cluster/block/{ulid}/file";

  /** Asks for only the fields of a {@link NodeState}. Earlier releases ignore it. */
  static final String BRIEF_PARAMETER = "brief";

  private PeerPaths() {}
}
