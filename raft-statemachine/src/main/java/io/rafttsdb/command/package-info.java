/**
 * What a log entry holds: the commands ({@link io.rafttsdb.command.LogCommand}) and their encoding
 * ({@link io.rafttsdb.command.CommandCodec}), format version 1 (docs/format/log-entry.md).
 */
@NullMarked
package io.rafttsdb.command;

import org.jspecify.annotations.NullMarked;
