/**
 * Directories that hold a whole state: snapshots ({@link
 * io.rafttsdb.storage.snapshot.SnapshotDirectory}), for restarts and for installing on other nodes,
 * and backups ({@link io.rafttsdb.storage.BackupDirectory}).
 */
@NullMarked
package io.rafttsdb.storage.snapshot;

import org.jspecify.annotations.NullMarked;
