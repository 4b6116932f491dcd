/**
 * The command line. Start at {@link io.rafttsdb.cli.RaftTsdb}, which lists the commands; those that
 * talk to a cluster take {@code ClusterOptions}, send with its {@code ClusterClient}, and print
 * through a {@code CommandConsole}.
 */
@NullMarked
package io.rafttsdb.cli;

import org.jspecify.annotations.NullMarked;
