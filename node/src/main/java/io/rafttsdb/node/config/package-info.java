/**
 * A node's configuration. {@link io.rafttsdb.node.config.ConfigReader} reads it once, from HOCON
 * and flags, into a validated {@link io.rafttsdb.node.config.NodeConfig}.
 */
@NullMarked
package io.rafttsdb.node.config;

import org.jspecify.annotations.NullMarked;
