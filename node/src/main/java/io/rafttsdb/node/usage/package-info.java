/** Who writes to this node and who queries it, in bounded memory. */
@NullMarked
package io.rafttsdb.node.usage;

import org.jspecify.annotations.NullMarked;
