package io.rafttsdb.cli.command;

import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;

/**
 * Where a cluster is, and as whom a command talks to it. The values are read when they are needed,
 * so a wrong one is reported only by a command that uses it.
 */
interface ClusterAccess {

  /** The addresses of nodes or load balancers, in the user's order. Never empty. */
  List<URI> urls();

  /** Empty means anonymous. */
  Optional<String> secret() throws IOException;

  /** Empty means the JVM's default trust store. */
  Optional<SSLContext> tls() throws IOException;

  /** The tenant that requests name, unless they choose another. */
  Optional<String> actingTenant();
}
