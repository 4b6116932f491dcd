@NullMarked
package io.rafttsdb.storage.head.chunkfile;

import org.jspecify.annotations.NullMarked;
