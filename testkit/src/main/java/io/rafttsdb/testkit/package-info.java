/**
 * A one-node cluster inside the test's own process, for testing applications. Begin at {@link
 * io.rafttsdb.testkit.RaftTsdbExtension}.
 */
@NullMarked
package io.rafttsdb.testkit;

import org.jspecify.annotations.NullMarked;
