@NullMarked
package io.rafttsdb.raft.ratis;

import org.jspecify.annotations.NullMarked;
