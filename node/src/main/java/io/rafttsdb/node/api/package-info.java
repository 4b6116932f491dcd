/**
 * What the endpoints of the Prometheus HTTP API share: the JSON envelope ({@link PrometheusApi}),
 * errors, number formats and read tokens.
 */
@NullMarked
package io.rafttsdb.node.api;

import org.jspecify.annotations.NullMarked;
