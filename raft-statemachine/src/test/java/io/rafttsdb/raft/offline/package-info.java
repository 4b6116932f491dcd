@NullMarked
package io.rafttsdb.raft.offline;

import org.jspecify.annotations.NullMarked;
