@NullMarked
package io.rafttsdb.node.read;

import org.jspecify.annotations.NullMarked;
