@NullMarked
package io.rafttsdb.storage.shard.compact;

import org.jspecify.annotations.NullMarked;
