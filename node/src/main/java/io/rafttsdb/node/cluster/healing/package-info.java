/** A damaged node's part in its healing (ADR 0033). Begin with {@link SelfHealing}. */
@NullMarked
package io.rafttsdb.node.cluster.healing;

import org.jspecify.annotations.NullMarked;
