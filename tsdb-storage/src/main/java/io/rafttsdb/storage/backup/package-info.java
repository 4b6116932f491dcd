/**
 * Writes, verifies and converts the blocks of backups. Other modules get its directories from
 * {@code ShardFiles}.
 */
@NullMarked
package io.rafttsdb.storage.backup;

import org.jspecify.annotations.NullMarked;
