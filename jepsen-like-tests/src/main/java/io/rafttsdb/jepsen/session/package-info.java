/**
 * The command-line program: a series of runs, each a cluster under a schedule of faults. Start at
 * {@link Session}.
 */
@NullMarked
package io.rafttsdb.jepsen.session;

import org.jspecify.annotations.NullMarked;
