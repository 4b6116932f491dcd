/** The commands that back up, restore, import and convert blocks. */
@NullMarked
package io.rafttsdb.cli.backup;

import org.jspecify.annotations.NullMarked;
