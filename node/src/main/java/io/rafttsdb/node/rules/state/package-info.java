/** What the log keeps of rules: their groups, slots, alerts and results. */
@NullMarked
package io.rafttsdb.node.rules.state;

import org.jspecify.annotations.NullMarked;
