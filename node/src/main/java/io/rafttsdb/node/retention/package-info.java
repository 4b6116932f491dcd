/**
 * What removes samples from the cluster: the retention of several shards ({@link
 * io.rafttsdb.node.retention.RetentionLoop}), deletes, and the removal of a tenant.
 */
@NullMarked
package io.rafttsdb.node.retention;

import org.jspecify.annotations.NullMarked;
