/**
 * TLS and access control: node certificates, and users with their secrets and roles. All of it
 * lives in files, which are reloaded when they change. Start at {@link
 * io.rafttsdb.node.security.NodeSecurity}.
 */
@NullMarked
package io.rafttsdb.node.security;

import org.jspecify.annotations.NullMarked;
