/**
 * HA pairs: several Prometheus servers that scrape the same targets and all write here. The log
 * decides who owns a series when the Head applies it; here the leader drops duplicates before they
 * reach the log. Begin at {@link io.rafttsdb.node.ha.HaFilter}.
 */
@NullMarked
package io.rafttsdb.node.ha;

import org.jspecify.annotations.NullMarked;
