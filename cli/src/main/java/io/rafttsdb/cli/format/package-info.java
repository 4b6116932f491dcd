/**
 * File formats for import and export. {@link io.rafttsdb.cli.format.SampleReader} reads samples,
 * {@link io.rafttsdb.cli.format.SampleOutput} writes them, and {@link
 * io.rafttsdb.cli.format.SampleBlocks} builds blocks from them.
 */
@NullMarked
package io.rafttsdb.cli.format;

import org.jspecify.annotations.NullMarked;
