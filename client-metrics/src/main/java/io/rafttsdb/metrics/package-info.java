/**
 * Pushes an application's Micrometer ({@link io.rafttsdb.metrics.RaftTsdbMeterRegistry}) or
 * Dropwizard ({@link io.rafttsdb.metrics.RaftTsdbReporter}) metrics to a cluster, with the names
 * that Prometheus users expect.
 */
@NullMarked
package io.rafttsdb.metrics;

import org.jspecify.annotations.NullMarked;
