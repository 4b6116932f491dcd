/**
 * What extends or works around Ratis 3.3.0; docs/ratis.md lists the reasons. It knows nothing of
 * shards. Start at {@link io.rafttsdb.raft.ratis.RatisServer}.
 */
@NullMarked
package io.rafttsdb.raft.ratis;

import org.jspecify.annotations.NullMarked;
