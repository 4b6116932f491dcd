/**
 * The write path, from a request body to a log entry on this node or on the leader. Begin at {@link
 * io.rafttsdb.node.ingest.WriteEndpoint}, which calls {@link io.rafttsdb.node.ingest.ShardWriter}.
 * The subpackages transcode other protocols to remote write.
 */
@NullMarked
package io.rafttsdb.node.ingest;

import org.jspecify.annotations.NullMarked;
