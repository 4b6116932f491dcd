/**
 * Templates in the labels and annotations of alerts: Go's {@code text/template} with Prometheus's
 * functions. Begin at {@link io.rafttsdb.node.rules.template.Template}.
 */
@NullMarked
package io.rafttsdb.node.rules.template;

import org.jspecify.annotations.NullMarked;
