/** Pauses for code that waits for another process. */
@NullMarked
package io.rafttsdb.node.schedule;

import org.jspecify.annotations.NullMarked;
