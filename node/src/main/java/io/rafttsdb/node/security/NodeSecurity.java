package io.rafttsdb.node.security;

import io.rafttsdb.node.config.Address;
import io.rafttsdb.node.config.ConfigReader.ConfigError;
import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.node.config.NodeConfig.SecurityFiles;
import io.rafttsdb.node.http.ServerSecurity;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.raft.RaftNode.RaftTls;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.CharacterCodingException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A node's TLS and access control, built from its security files. Thread-safe. */
public final class NodeSecurity implements MetricSource {

  private static final Logger log = LoggerFactory.getLogger(NodeSecurity.class);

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
            (method, path, authorization, isNode) ->
                users.get().check(method, path, authorization, isNode));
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
              + ": permission denied. Give the file to the user that runs the node (chown), and let that user enter its directory";
      case NoSuchFileException missing ->
          missing.getFile() + ": no such file. Copy it there, or correct the path";
      case CharacterCodingException _ -> "the users file is not in UTF-8: save it as that";
      default -> String.valueOf(failure.getMessage());
    };
  }

  private static void warnOfOpenAddresses(NodeConfig config) {
    List<Address> exposed =
        Stream.of(config.httpBind(), config.raftBind()).filter(NodeSecurity::isExposed).toList();
    if (!exposed.isEmpty()) {
      log.warn(
          "listens on {} without TLS and users: whoever reaches it may read, change and delete"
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
        "Until when this node's certificate is good, in seconds since 1970.",
        keys.expiry().getEpochSecond());
  }

  /**
   * A value read from files, and reloaded on access if one of them has changed. While they are
   * unreadable, the previous value stays in force. Thread-safe.
   */
  static final class ReloadedFiles<T> implements Supplier<T> {

    static final Duration CHECK_PERIOD = Duration.ofSeconds(5);

    @FunctionalInterface
    interface Reading<T> {
      T read() throws IOException;
    }

    private final List<Path> files;
    private final Reading<T> reading;
    private final LongSupplier nanos;
    private final ReentrantLock checking = new ReentrantLock();
    private volatile T value;
    private volatile long checkedNanos;
    private List<FileTime> times; // under the lock
    private String problem = ""; // under the lock; the last one logged

    ReloadedFiles(List<Path> files, Reading<T> reading, LongSupplier nanos) throws IOException {
      this.files = List.copyOf(files);
      this.reading = reading;
      this.nanos = nanos;
      this.checkedNanos = nanos.getAsLong();
      this.times = times();
      this.value = reading.read();
    }

    @Override
    public T get() {
      if (nanos.getAsLong() - checkedNanos >= CHECK_PERIOD.toNanos() && checking.tryLock()) {
        try {
          checkedNanos = nanos.getAsLong();
          reloadIfChanged();
        } finally {
          checking.unlock();
        }
      }
      return value;
    }

    private void reloadIfChanged() {
      try {
        List<FileTime> now = times();
        if (!now.equals(times)) {
          times = now; // before reading, so that a concurrent change is not missed
          value = reading.read();
          log.info("read anew: {}", files);
        }
        problem = "";
      } catch (IOException | RuntimeException e) {
        if (!problem.equals(e.toString())) {
          log.error("{} can't be read, what they said before holds: {}", files, e.toString());
        }
        problem = e.toString();
      }
    }

    private List<FileTime> times() throws IOException {
      List<FileTime> found = new ArrayList<>();
      for (Path file : files) {
        found.add(Files.getLastModifiedTime(file));
      }
      return found;
    }
  }
}
