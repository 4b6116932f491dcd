@NullMarked
package io.rafttsdb.storage.backup;

import org.jspecify.annotations.NullMarked;
