@NullMarked
package io.rafttsdb.raft.fault;

import org.jspecify.annotations.NullMarked;
