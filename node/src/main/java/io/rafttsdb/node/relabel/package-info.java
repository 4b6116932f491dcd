/**
 * Prometheus's relabeling rules, which change or drop incoming series ({@code
 * receive_relabel_configs}). Begin at {@link io.rafttsdb.node.relabel.RelabelRules}.
 */
@NullMarked
package io.rafttsdb.node.relabel;

import org.jspecify.annotations.NullMarked;
