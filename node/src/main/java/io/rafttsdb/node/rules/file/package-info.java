/** Rule files, and the groups and rules in them. */
@NullMarked
package io.rafttsdb.node.rules.file;

import org.jspecify.annotations.NullMarked;
