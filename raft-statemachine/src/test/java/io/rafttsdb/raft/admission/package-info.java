@NullMarked
package io.rafttsdb.raft.admission;

import org.jspecify.annotations.NullMarked;
