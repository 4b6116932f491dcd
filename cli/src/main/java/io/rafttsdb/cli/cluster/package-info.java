/** The commands that show and change a running cluster. */
@NullMarked
package io.rafttsdb.cli.cluster;

import org.jspecify.annotations.NullMarked;
