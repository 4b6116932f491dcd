/** The commands that find the cause of an incident. */
@NullMarked
package io.rafttsdb.cli.diagnosis;

import org.jspecify.annotations.NullMarked;
