/**
 * OpenTelemetry metrics over HTTP, transcoded to remote write with Prometheus's default naming.
 * Begin at {@link io.rafttsdb.node.ingest.otlp.OtlpEndpoint}.
 */
@NullMarked
package io.rafttsdb.node.ingest.otlp;

import org.jspecify.annotations.NullMarked;
