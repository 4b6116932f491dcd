/**
 * Durable writes and checked reads of files. Begin with {@link io.rafttsdb.storage.file.Disk} and
 * {@link io.rafttsdb.storage.file.ReadableFile}.
 */
@NullMarked
package io.rafttsdb.storage.file;

import org.jspecify.annotations.NullMarked;
