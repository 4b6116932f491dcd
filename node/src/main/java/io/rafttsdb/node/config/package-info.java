/**
 * A node's configuration. {@link io.rafttsdb.node.config.ConfigReader} reads it once, from HOCON
 * and flags, into a validated {@link io.rafttsdb.node.config.NodeConfig}. The text forms of the
 * cluster's settings are here too.
 */
@NullMarked
package io.rafttsdb.node.config;

import org.jspecify.annotations.NullMarked;
