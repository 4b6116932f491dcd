/**
 * The Java client: writes and reads a raft-tsdb cluster over its public HTTP protocols. Of the
 * other modules it uses only {@code wire}, so that an application gets few dependencies. Begin at
 * {@link io.rafttsdb.client.RaftTsdbClient} and {@link io.rafttsdb.client.SampleWriter}.
 */
@NullMarked
package io.rafttsdb.client;

import org.jspecify.annotations.NullMarked;
