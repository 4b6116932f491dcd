@NullMarked
package io.rafttsdb.storage.block.merge;

import org.jspecify.annotations.NullMarked;
