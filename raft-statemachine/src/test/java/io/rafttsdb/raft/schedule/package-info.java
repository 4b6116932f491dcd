@NullMarked
package io.rafttsdb.raft.schedule;

import org.jspecify.annotations.NullMarked;
