@NullMarked
package io.rafttsdb.raft;

import org.jspecify.annotations.NullMarked;
