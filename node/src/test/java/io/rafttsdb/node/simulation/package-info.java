@NullMarked
package io.rafttsdb.node.simulation;

import org.jspecify.annotations.NullMarked;
