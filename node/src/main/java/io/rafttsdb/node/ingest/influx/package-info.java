/**
 * InfluxDB's line protocol over HTTP, transcoded to remote write with VictoriaMetrics's naming.
 * Begin at {@link io.rafttsdb.node.ingest.influx.InfluxEndpoint}.
 */
@NullMarked
package io.rafttsdb.node.ingest.influx;

import org.jspecify.annotations.NullMarked;
