/** Threads for periodic background work. */
@NullMarked
package io.rafttsdb.node.schedule;

import org.jspecify.annotations.NullMarked;
