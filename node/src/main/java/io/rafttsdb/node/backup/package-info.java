/**
 * Backups, the import of blocks, and restoring a cluster from a backup. Begin with {@link
 * BackupEndpoints} for the API and {@link BackupSchedule} for periodic backups.
 */
@NullMarked
package io.rafttsdb.node.backup;

import org.jspecify.annotations.NullMarked;
