package io.rafttsdb.raft;

import io.rafttsdb.storage.api.RemoteShard;
import java.util.List;

/**
 * Where a shard's replica gets files from other members: a snapshot when it lags behind the
 * leader's log, and blocks that it lacks.
 */
@FunctionalInterface
public interface SnapshotSource {

  RemoteShard of(Member peer);

  default List<RemoteShard> of(List<Member> peers) {
    return peers.stream().map(this::of).toList();
  }
}
