package io.rafttsdb.node.security;

import io.rafttsdb.node.config.ConfigError;
import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.node.config.NodeConfig.SecurityFiles;
import io.rafttsdb.node.http.ServerSecurity;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.raft.RaftTls;
import io.rafttsdb.raft.schedule.LoopFailures;
import io.rafttsdb.raft.schedule.Rounds;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A node's TLS and access control, built from its security files. Thread-safe. */
public final class NodeSecurity implements MetricSource, AutoCloseable {

  static final Logger log = LoggerFactory.getLogger(NodeSecurity.class);

  private static final Duration CHECK_PERIOD = Duration.ofSeconds(2);
  private static final int CHECKS_PER_JUDGEMENT = 30;

  private final NodeKeys keys;
  private final Supplier<List<String>> hosts;
  private final ReloadedFiles<Users> users;
  private final Tokens tokens;
  private final Logins logins;
  private final BooleanSupplier isAlone;
  private final Runnable reconnect;
  private volatile String flaw = "";
  private final Rounds reloading = new Rounds("security-files", this::reload);

  // Owned by the reloading thread.
  private @Nullable List<String> judgedFor;
  private long checks;

  /** Reads the files. {@code hosts} are those at which the other members reach this node. */
  public NodeSecurity(SecurityFiles files, Supplier<List<String>> hosts, BooleanSupplier isAlone)
      throws IOException {
    this(files, Tokens.none(), hosts, isAlone, () -> {});
  }

  private NodeSecurity(
      SecurityFiles files,
      Tokens tokens,
      Supplier<List<String>> hosts,
      BooleanSupplier isAlone,
      Runnable reconnect)
      throws IOException {
    this.tokens = tokens;
    this.hosts = hosts;
    this.isAlone = isAlone;
    this.reconnect = reconnect;
    this.keys = new NodeKeys(files, hosts, isAlone);
    this.users = new ReloadedFiles<>(List.of(files.users()), _ -> Users.read(files.users()));
    this.logins = new Logins(users, tokens);
  }

  /** Begins to reload the files when they change. */
  public void start(LoopFailures failures) {
    reloading.startAfter(CHECK_PERIOD, failures);
    tokens.start(failures);
  }

  private Duration reload() {
    boolean _ = users.check();
    if (keys.files.check()) {
      reconnect.run();
      judgedFor = null;
    }
    // A certificate becomes valid or expires without a change of its file, so judge it again.
    boolean isInDoubt = !flaw.isEmpty() || ++checks % CHECKS_PER_JUDGEMENT == 0;
    if (!isAlone.getAsBoolean() && (!hosts.get().equals(judgedFor) || isInDoubt)) {
      judgeCertificate();
    }
    return CHECK_PERIOD;
  }

  private void judgeCertificate() {
    judgedFor = hosts.get();
    String found = keys.files.get().flaw(judgedFor).orElse("");
    if (!found.isEmpty() && !found.equals(flaw)) {
      log.error("other nodes refuse this node's certificate: {}. See docs/security.md", found);
    }
    flaw = found;
  }

  private String flaw() {
    return isAlone.getAsBoolean() ? "" : flaw;
  }

  /**
   * Returns null if security is not configured.
   *
   * @param reconnect runs after each change of the certificate or the CAs
   * @param keysDirectory where the issuers' keys are stored
   */
  public static @Nullable NodeSecurity of(
      NodeConfig config,
      Supplier<List<String>> hosts,
      BooleanSupplier isAlone,
      Runnable reconnect,
      Path keysDirectory,
      TokenClock clock)
      throws ConfigError {
    SecurityFiles files = config.security();
    if (files == null) {
      return null;
    }
    try {
      return new NodeSecurity(
          files, Tokens.of(config.issuers(), keysDirectory, clock), hosts, isAlone, reconnect);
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
      default -> String.valueOf(failure.getMessage());
    };
  }

  public ServerSecurity ofServer() {
    return new ServerSecurity(keys.key(), keys.trust(), keys::isTrusted, logins);
  }

  public SSLContext ofClient() {
    return keys.ofClient();
  }

  public RaftTls ofRaft() {
    return new RaftTls(
        keys.key(), keys.trust(), keys::isTrusted, () -> keys.files.get().generation());
  }

  public SecurityReport report() {
    // Read first, so that a report without a pending reload shows the reloaded files.
    boolean isReloading = users.isPending() || keys.files.isPending();
    return new SecurityReport(
        usersChecksum(),
        keys.files.get().authorities(),
        keys.files.get().issuer(),
        flaw(),
        keys.files.get().expiry().toEpochMilli(),
        isReloading,
        Stream.of(users.problem(), keys.files.problem()).flatMap(Optional::stream).toList(),
        logins.rotations());
  }

  private String usersChecksum() {
    return SecurityReport.checksum(users.get().all().stream().map(User::line));
  }

  @Override
  public void collect(MetricSink sink) {
    sink.gauge(
        "raft_tsdb_certificate_expiry_timestamp_seconds",
        "The first end among this node's certificate, its chain and its CA, in seconds since the Unix epoch.",
        keys.files.get().expiry().getEpochSecond());
    collect(sink.with("files", "users"), users.problem().isPresent(), usersChecksum());
    collect(
        sink.with("files", "certificates"),
        keys.files.problem().isPresent() || !flaw().isEmpty(),
        SecurityReport.checksum(keys.files.get().authorities().stream()));
    logins.collect(sink);
    tokens.collect(sink);
  }

  private static void collect(MetricSink sink, boolean isFailing, String checksum) {
    sink.gauge(
        "raft_tsdb_security_reload_failing",
        "Whether changed security files can't be loaded, or other nodes refuse the certificate in force.",
        isFailing ? 1 : 0);
    sink.gauge(
        "raft_tsdb_security_checksum",
        "Checksum of the users or the CAs in force, which should be equal on all nodes.",
        HexFormat.fromHexDigitsToLong(checksum));
  }

  @Override
  public void close() {
    reloading.close();
    tokens.close();
  }
}
