@NullMarked
package io.rafttsdb.node.overload;

import org.jspecify.annotations.NullMarked;
