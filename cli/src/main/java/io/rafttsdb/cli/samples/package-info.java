/** The commands that query, write and export samples. */
@NullMarked
package io.rafttsdb.cli.samples;

import org.jspecify.annotations.NullMarked;
