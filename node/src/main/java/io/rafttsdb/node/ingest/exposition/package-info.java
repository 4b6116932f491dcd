/**
 * A parser for the text formats that Prometheus scrapes, and their import over HTTP. Begin at
 * {@link io.rafttsdb.node.ingest.exposition.ImportEndpoint}.
 */
@NullMarked
package io.rafttsdb.node.ingest.exposition;

import org.jspecify.annotations.NullMarked;
