/**
 * A node's server of HTTP/1.1 and gRPC. Connections run on Netty's threads, and each request runs a
 * blocking handler on its own thread. The package does not depend on what is served. Begin with
 * {@link HttpServer} and {@link Router}.
 */
@NullMarked
package io.rafttsdb.node.http;

import org.jspecify.annotations.NullMarked;
