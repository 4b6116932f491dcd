@NullMarked
package io.rafttsdb.storage.shard.part;

import org.jspecify.annotations.NullMarked;
