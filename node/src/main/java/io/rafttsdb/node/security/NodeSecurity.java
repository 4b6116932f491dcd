package io.rafttsdb.node.security;

import io.rafttsdb.node.config.Address;
import io.rafttsdb.node.config.ConfigError;
import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.node.config.NodeConfig.SecurityFiles;
import io.rafttsdb.node.http.ServerSecurity;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.raft.RaftTls;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.CharacterCodingException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A node's TLS and access control, built from its security files. Thread-safe. */
public final class NodeSecurity implements MetricSource {

  static final Logger log = LoggerFactory.getLogger(NodeSecurity.class);

  private final NodeKeys keys;
  private final ServerSecurity ofServer;

  /** Reads the files now; they are reloaded when they change. */
  public NodeSecurity(SecurityFiles files, LongSupplier nanos) throws IOException {
    this.keys = new NodeKeys(files, nanos);
    ReloadedFiles<Users> users =
        new ReloadedFiles<>(List.of(files.users()), () -> Users.read(files.users()), nanos);
    this.ofServer =
        new ServerSecurity(
            keys.key(),
            keys.trust(),
            (access, authorization, isNode) -> users.get().check(access, authorization, isNode));
  }

  /**
   * Returns null if security is not configured, with a warning unless the node listens only on
   * loopback.
   */
  public static @Nullable NodeSecurity of(NodeConfig config) throws ConfigError {
    SecurityFiles files = config.security();
    if (files == null) {
      warnOfOpenAddresses(config);
      return null;
    }
    try {
      return new NodeSecurity(files, System::nanoTime);
    } catch (IOException e) {
      throw new ConfigError("configuration: raft-tsdb.security: " + explain(e), e);
    }
  }

  /** Java's file exceptions carry only the file's name. */
  static String explain(IOException failure) {
    return switch (failure) {
      case AccessDeniedException denied ->
          denied.getFile()
              + ": permission denied. Give the file to the user that runs the node"
              + " (chown), and let that user enter its directory";
      case NoSuchFileException missing ->
          missing.getFile() + ": no such file. Copy it there, or correct the path";
      case CharacterCodingException _ -> "the users file is not in UTF-8: convert it to UTF-8";
      default -> String.valueOf(failure.getMessage());
    };
  }

  private static void warnOfOpenAddresses(NodeConfig config) {
    List<Address> exposed =
        Stream.of(config.httpBind(), config.raftBind()).filter(NodeSecurity::isExposed).toList();
    if (!exposed.isEmpty()) {
      log.warn(
          "listening on {} without TLS or authentication: anyone who can reach this node"
              + " can read, change and delete"
              + " everything. Keep it in a trusted network, or see docs/security.md",
          exposed);
    }
  }

  private static boolean isExposed(Address address) {
    InetAddress host = address.resolve().getAddress();
    return host == null || !host.isLoopbackAddress();
  }

  public ServerSecurity ofServer() {
    return ofServer;
  }

  public SSLContext ofClient() {
    return keys.ofClient();
  }

  public RaftTls ofRaft() {
    return new RaftTls(keys.key(), keys.trust());
  }

  @Override
  public void collect(MetricSink sink) {
    sink.gauge(
        "raft_tsdb_certificate_expiry_timestamp_seconds",
        "Expiry time of this node's certificate, in seconds since the Unix epoch.",
        keys.expiry().getEpochSecond());
  }
}
