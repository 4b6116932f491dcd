/**
 * A shard's whole state as files: written ({@link io.rafttsdb.storage.snapshot.SnapshotWriter}),
 * listed ({@link io.rafttsdb.storage.snapshot.SnapshotDirectory}), fetched and installed ({@link
 * io.rafttsdb.storage.snapshot.SnapshotPull}), and exported as the blocks of a backup ({@link
 * io.rafttsdb.storage.snapshot.BlockExport}).
 */
@NullMarked
package io.rafttsdb.storage.snapshot;

import org.jspecify.annotations.NullMarked;
