/** Tables, progress and questions on a terminal. */
@NullMarked
package io.rafttsdb.cli.terminal;

import org.jspecify.annotations.NullMarked;
