/** Records what a node is working on, so that its next start can say what a crash interrupted. */
@NullMarked
package io.rafttsdb.node.activity;

import org.jspecify.annotations.NullMarked;
