/** The commands for rules. */
@NullMarked
package io.rafttsdb.cli.rules;

import org.jspecify.annotations.NullMarked;
