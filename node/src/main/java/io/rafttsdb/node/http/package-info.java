/**
 * A node's HTTP/1.1 server. Connections run on Netty's threads, and each request runs a blocking
 * handler on its own thread. The package does not depend on what is served. Begin with {@link
 * HttpServer} and {@link Router}.
 */
@NullMarked
package io.rafttsdb.node.http;

import org.jspecify.annotations.NullMarked;
