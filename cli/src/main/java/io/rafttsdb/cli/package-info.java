/**
 * The command line. Start at {@link io.rafttsdb.cli.RaftTsdb}, which lists the commands; those that
 * talk to a cluster do so through {@code ClusterOptions}.
 */
@NullMarked
package io.rafttsdb.cli;

import org.jspecify.annotations.NullMarked;
