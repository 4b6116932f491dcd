package io.rafttsdb.cli;

import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.command.Randomness;
import io.rafttsdb.node.Node;
import io.rafttsdb.node.NodeEnd;
import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.admission.DiskGauge.FreeSpace;
import io.rafttsdb.node.cluster.identity.StartRefused;
import io.rafttsdb.node.cluster.leaders.Resignation;
import io.rafttsdb.node.config.Address;
import io.rafttsdb.node.config.ConfigError;
import io.rafttsdb.node.config.ConfigReader;
import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.node.config.PrometheusDuration;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.raft.log.DirectoryLock;
import io.rafttsdb.raft.log.DirectoryOwner;
import io.rafttsdb.raft.log.DirectoryRefused.AccessDenied;
import java.io.IOException;
import java.net.ProxySelector;
import java.net.Socket;
import java.nio.file.Path;
import java.security.Security;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * {@code raft-tsdb server}: runs one node in the foreground until a signal or a failure stops it.
 */
@Command(
    name = "server",
    header = "Runs one node.",
    description = {
      "Runs one node: a single-node cluster on loopback by default, or a member of the"
          + " cluster that the configuration lists."
    },
    abbreviateSynopsis = true,
    footer = {
      "  raft-tsdb server",
      "  raft-tsdb server --storage.tsdb.path=/data",
      "  raft-tsdb server --web.listen-address=:9090 --insecure",
      "  raft-tsdb server --config /etc/raft-tsdb/node.conf"
    },
    exitCodeList = {
      "0:stopped on request",
      "1:a bug, or out of memory",
      "2:invalid options or configuration",
      "3:the data directory or an address can't be used",
      "4:stopped by a failure while running",
      "6:stopped before the disk was full"
    })
final class ServerCommand implements Callable<Integer> {

  private static final Logger log = LoggerFactory.getLogger(ServerCommand.class);

  /** The DNS cache lifetime: a security property for the JVM, a system property for gRPC. */
  private static final String DNS_TTL = "networkaddress.cache.ttl";

  private static final String DNS_TTL_S = "5";

  /** A variable, since release 0.4.0 ignores it, but refuses an unknown flag or key. */
  private static final String INSECURE_VARIABLE = "RAFT_TSDB_INSECURE";

  private static final String PATIENCE = "30s";

  /** After this the process exits even if the node has not stopped; its data is crash-safe. */
  private static final Duration STOP_LIMIT = Resignation.LIMIT.plusSeconds(20);

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description = "Configuration file (HOCON); reference.conf describes every key.")
  private @Nullable Path config;

  @Option(
      names = "--storage.tsdb.path",
      paramLabel = "DIR",
      description = "Data directory (default: data/).")
  private @Nullable String storagePath;

  @Option(
      names = "--storage.tsdb.min-block-duration",
      paramLabel = "DURATION",
      description =
          "Time range of a block, such as 2h or 30m; fixed when the cluster is created"
              + " (default: 2h).")
  private @Nullable String minBlockDuration;

  @Option(
      names = "--web.listen-address",
      paramLabel = "HOST:PORT",
      description = "Where to listen for HTTP (default: 127.0.0.1:9090).")
  private @Nullable String listenAddress;

  @Option(
      names = "--insecure",
      description =
          "Allow listening beyond loopback without TLS and users, so that whoever reaches the node"
              + " controls the cluster. RAFT_TSDB_INSECURE=true does the same.")
  private boolean insecure;

  @Option(
      names = "--storage.tsdb.retention.time",
      paramLabel = "DURATION",
      description =
          "Age at which blocks are deleted (default: 15d, or no limit if a retention size"
              + " is set).")
  private @Nullable String retentionTime;

  @Option(
      names = "--storage.tsdb.retention.size",
      paramLabel = "SIZE",
      description = "Maximum total size of the blocks, such as 20GB; the oldest are deleted first.")
  private @Nullable String retentionSize;

  @Option(
      names = "--web.enable-admin-api",
      arity = "0..1",
      fallbackValue = "true",
      paramLabel = "true|false",
      description =
          "Enable the admin API, which deleting series, tenants or blocks, import, restore and rules backfill need,"
              + " and backups in a cluster without users (default: true if the node has users, otherwise false).")
  private @Nullable String adminApi;

  @Option(
      names = "--enable-feature",
      paramLabel = "NAME[,NAME]",
      description =
          "Enable optional features: promql-experimental-functions,"
              + " promql-binop-fill-modifiers, promql-extended-range-selectors,"
              + " promql-delayed-name-removal, type-and-unit-labels.")
  private @Nullable String enableFeature;

  @Option(
      names = "--query.timeout",
      paramLabel = "DURATION",
      description = "Longest time for a query or any other read (default: 2m).")
  private @Nullable String queryTimeout;

  @Option(
      names = "--query.max-samples",
      paramLabel = "COUNT",
      description = "Most samples that one query may hold in memory (default: 50000000).")
  private @Nullable String queryMaxSamples;

  @Option(
      names = "--query.max-concurrency",
      paramLabel = "COUNT",
      description = "Most queries that run at a time (default: 20).")
  private @Nullable String queryMaxConcurrency;

  @Option(
      names = "--query.lookback-delta",
      paramLabel = "DURATION",
      description =
          "How old a sample may be for a query to find it (default: 5m). Rules have their own"
              + " setting for the whole cluster.")
  private @Nullable String queryLookbackDelta;

  /** On a quick restart, the previous process may need a few seconds to exit. */
  @Option(
      names = "--patience",
      hidden = true,
      defaultValue = PATIENCE,
      description = "How long to wait for an address or directory that another process holds.")
  private Duration patience;

  @Option(
      names = "--parent",
      hidden = true,
      description = "Exit when the process with this ID exits.")
  private @Nullable Long parent;

  /**
   * Set before the exit code is returned; if it is unset at shutdown, a signal is ending the JVM.
   */
  private volatile boolean endedByItself;

  /**
   * Parses the arguments without picocli if they are only {@code --config} and {@code --parent}, as
   * for a service or the demo; otherwise returns null. Picocli would take a seventh of the start-up
   * time, because its class files are too old for the AOT cache that {@code train} builds.
   */
  static @Nullable ServerCommand plain(String... arguments) {
    if (arguments.length == 0 || !arguments[0].equals(CommandErrors.SERVER)) {
      return null;
    }
    ServerCommand server = new ServerCommand();
    server.patience = PrometheusDuration.parse(PATIENCE);
    for (int i = 1; i < arguments.length; i++) {
      String[] option = arguments[i].split("=", 2);
      if (option.length == 1 && ++i == arguments.length) {
        return null;
      }
      String value = option.length == 1 ? arguments[i] : option[1];
      if (option[0].equals("--config") && server.config == null && !value.startsWith("-")) {
        server.config = Path.of(value);
      } else if (option[0].equals("--parent") && value.matches("\\d{1,18}")) {
        server.parent = Long.valueOf(value);
      } else {
        return null;
      }
    }
    return server;
  }

  /** Runs the command as picocli would, and returns the exit code. */
  int runPlain() {
    try {
      return call();
    } catch (InterruptedException | RuntimeException e) {
      log.error("internal error, please report it as a bug (exit code {})", ExitCode.DEFECT, e);
      return ExitCode.DEFECT;
    }
  }

  @Override
  public Integer call() throws InterruptedException {
    String mistake = LogLines.mistake();
    if (mistake != null) {
      log.warn("{}", mistake);
    }
    unusedCacheWarning(System.getProperties()).ifPresent(log::warn);
    reachMembersDirectly();
    try {
      NodeConfig settings = ConfigReader.read(config, flags());
      checkExposure(settings, insecure || isInsecure(System.getenv(INSECURE_VARIABLE)));
      return run(settings);
    } catch (ConfigError e) {
      log.error("{} (exit code {})", e.getMessage(), ExitCode.USAGE);
      return ExitCode.USAGE;
    } catch (StartRefused e) {
      log.error("{} (exit code {})", e.getMessage(), ExitCode.START_REFUSED);
      return ExitCode.START_REFUSED;
    } catch (IOException e) {
      AccessDenied denied = AccessDenied.of(e);
      if (denied == null) {
        log.error("{} (exit code {})", e.getMessage(), ExitCode.START_REFUSED, e);
      } else {
        log.error("{} (exit code {})", denied.getMessage(), ExitCode.START_REFUSED);
      }
      return ExitCode.START_REFUSED;
    }
  }

  /** Reads the value of {@link #INSECURE_VARIABLE}. */
  static boolean isInsecure(@Nullable String value) throws ConfigError {
    if (value == null || value.isEmpty() || value.equalsIgnoreCase("false")) {
      return false;
    }
    if (value.equalsIgnoreCase("true")) {
      return true;
    }
    throw new ConfigError(INSECURE_VARIABLE + ": expected true or false, got \"" + value + "\"");
  }

  /** Runs before a port or a file is touched, so that the earlier release can be started again. */
  static void checkExposure(NodeConfig settings, boolean isAllowed) throws ConfigError {
    List<Address> addresses = settings.insecureAddresses();
    if (addresses.isEmpty()) {
      return;
    }
    if (!isAllowed) {
      throw new ConfigError(
          "without TLS and users a node listens only on loopback, not on "
              + Address.listed(addresses)
              + ", where whoever reaches it could read and delete all data. Either turn on TLS and"
              + " users (`raft-tsdb init` for a new cluster, docs/security.md for an existing one),"
              + " or, in a network that you trust, start the node with --insecure or "
              + INSECURE_VARIABLE
              + "=true. The data directory is unchanged");
    }
    log.warn(
        "this node is insecure: it listens on {} without TLS and users, so whoever reaches it can"
            + " read and delete all data. Keep it in a trusted network, or see docs/security.md",
        Address.listed(addresses));
  }

  /** The JVM drops a cache that does not fit, and the launcher silences its many lines on that. */
  static Optional<String> unusedCacheWarning(Properties system) {
    String cache = system.getProperty("rafttsdb.startup.cache");
    if (cache == null || system.getProperty("java.vm.info", "").contains("sharing")) {
      return Optional.empty();
    }
    return Optional.of(
        "the startup cache "
            + cache
            + " is unused, so this node starts and warms up slowly. If Java or the jars have"
            + " changed, run `raft-tsdb train`. With ZGC or a heap of 32 GiB or more, delete the"
            + " file, so that the launcher no longer tunes the compiler for it");
  }

  /**
   * Disables proxies and shortens DNS caching for the whole process, the only way to configure
   * Ratis's gRPC. It would otherwise use https.proxyHost, and keep a member's old IP address for a
   * minute after a change.
   */
  private static void reachMembersDirectly() {
    ProxySelector.setDefault(ProxySelector.of(null));
    if (Security.getProperty(DNS_TTL) == null) { // unless the operator has set it
      Security.setProperty(DNS_TTL, DNS_TTL_S);
    }
    if (System.getProperty(DNS_TTL) == null) {
      System.setProperty(DNS_TTL, DNS_TTL_S);
    }
  }

  private int run(NodeConfig settings)
      throws ConfigError, StartRefused, IOException, InterruptedException {
    PreviousProcess before = new PreviousProcess(patience);
    int taken = awaitAddresses(settings, before);
    if (taken != ExitCode.OK) {
      return taken;
    }
    Path directory = settings.storagePath();
    before.awaitDirectory(directory);
    DirectoryOwner owner = DirectoryOwner.of(directory);
    CompletableFuture<Optional<Node>> started = new CompletableFuture<>();
    Runnable end =
        () ->
            started
                .completeOnTimeout(Optional.empty(), STOP_LIMIT.toMillis(), TimeUnit.MILLISECONDS)
                .join()
                .ifPresent(node -> stop(node, () -> owner.takeNew(directory)));
    Runtime.getRuntime().addShutdownHook(new Thread(end, "stop")); // may run during start
    Node node;
    try {
      node = start(settings, owner);
      started.complete(Optional.of(node));
    } finally {
      started.complete(Optional.empty()); // no effect after a successful start
    }
    Long watched = parent;
    if (watched != null) {
      endWith(watched, node);
    }
    NodeEnd ending = node.awaitEnd();
    endedByItself = true;
    int code =
        switch (ending.kind()) {
          case ASKED -> ExitCode.OK;
          case START_REFUSED -> ExitCode.START_REFUSED;
          case START_FAILED -> ExitCode.FAILED;
          case DISK_FULL -> ExitCode.DISK_FULL;
        };
    log.atLevel(code == ExitCode.OK ? Level.INFO : Level.ERROR)
        .log("exiting: {} (exit code {})", ending.reason(), code);
    return code;
  }

  /** Returns {@link ExitCode#OK}, or the exit code if an address stays in use. */
  private static int awaitAddresses(NodeConfig settings, PreviousProcess before)
      throws InterruptedException {
    for (Address address : List.of(settings.httpBind(), settings.raftBind())) {
      String setting =
          address.equals(settings.httpBind())
              ? "--web.listen-address or http-address"
              : "raft-address";
      String taken = before.awaitAddress(address, setting);
      if (!taken.isEmpty()) {
        // A busy Raft address has always given a code after which systemd restarts the node.
        int code = address.equals(settings.httpBind()) ? ExitCode.START_REFUSED : ExitCode.FAILED;
        log.error("{} (exit code {})", taken, code);
        return code;
      }
    }
    return ExitCode.OK;
  }

  private static Node start(NodeConfig settings, DirectoryOwner owner)
      throws ConfigError, StartRefused, IOException {
    Path directory = settings.storagePath();
    if (owner.isServedByRoot()) {
      log.warn(
          "running as root in {}, which another user owns: new files"
              + " are chowned to that user when this node stops",
          directory.toAbsolutePath());
    }
    try {
      return Node.start(
          settings,
          InstantSource.system(),
          Randomness.secure(),
          ServerCommand::fatal,
          FreeSpace.of(directory),
          LogLines::recent);
    } catch (ConfigError | StartRefused | IOException | RuntimeException e) {
      owner.takeNew(directory);
      throw e;
    }
  }

  private static void endWith(long process, Node node) {
    Optional<ProcessHandle> handle = ProcessHandle.of(process);
    if (handle.isEmpty()) {
      node.end(NodeEnd.PARENT_ENDED);
    } else {
      var _ = handle.get().onExit().thenRun(() -> node.end(NodeEnd.PARENT_ENDED));
    }
  }

  private Map<String, String> flags() {
    Map<String, @Nullable String> given = new HashMap<>();
    given.put("--storage.tsdb.path", storagePath);
    given.put("--storage.tsdb.min-block-duration", minBlockDuration);
    given.put("--web.listen-address", listenAddress);
    given.put("--storage.tsdb.retention.time", retentionTime);
    given.put("--storage.tsdb.retention.size", retentionSize);
    given.put("--web.enable-admin-api", adminApi);
    given.put("--enable-feature", enableFeature);
    given.put("--query.timeout", queryTimeout);
    given.put("--query.max-samples", queryMaxSamples);
    given.put("--query.max-concurrency", queryMaxConcurrency);
    given.put("--query.lookback-delta", queryLookbackDelta);
    Map<String, String> flags = new HashMap<>();
    given.forEach((flag, value) -> {
      if (value != null) {
        flags.put(flag, value);
      }
    });
    return flags;
  }

  /** Halts the process from the failing thread, so that nothing more is acknowledged. */
  static void fatal(String reason, @Nullable Throwable cause) {
    log.error("stopped by a failure: {} (exit code {})", reason, ExitCode.FAILED, cause);
    Runtime.getRuntime().halt(ExitCode.FAILED);
  }

  /** Runs in the shutdown hook. {@code afterwards} runs once the node has stopped writing. */
  private void stop(Node node, Runnable afterwards) {
    boolean bySignal = !endedByItself; // read first: closing the node sets it too
    CountDownLatch closed = new CountDownLatch(1);
    Thread.ofPlatform()
        .daemon()
        .name("close")
        .start(() -> {
          node.handOverAndClose();
          afterwards.run();
          closed.countDown();
        });
    try {
      if (closed.await(STOP_LIMIT.toMillis(), TimeUnit.MILLISECONDS)) {
        log.info("stopped");
        if (bySignal) {
          Runtime.getRuntime().halt(ExitCode.OK); // instead of 128 + signal number
        }
      } else {
        log.warn("graceful shutdown timed out after {} s; exiting anyway", STOP_LIMIT.toSeconds());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Waits for the previous process to release its addresses and directory. Not thread-safe. */
  static final class PreviousProcess {

    private static final Duration PAUSE = Duration.ofMillis(250);
    private static final Logger log = LoggerFactory.getLogger(PreviousProcess.class);

    private final Deadline deadline;

    /** One timeout, starting now, covers the addresses and the directory together. */
    PreviousProcess(Duration patience) {
      this.deadline = Deadline.after(patience);
    }

    /** Empty once the address is free; after the timeout, why not and which setting changes it. */
    String awaitAddress(Address address, String setting) throws InterruptedException {
      return await(() -> whyTaken(address, setting));
    }

    /** Returns when the directory is unlocked, or after the timeout; the start then reports it. */
    void awaitDirectory(Path directory) throws InterruptedException {
      String _ =
          await(() ->
              DirectoryLock.isTaken(directory)
                  ? directory.toAbsolutePath() + " is in use by another process"
                  : "");
    }

    private String await(Supplier<String> obstacle) throws InterruptedException {
      String reason = obstacle.get();
      if (!reason.isEmpty()) {
        log.warn(
            "{}. Waiting for up to {} s in case it becomes free",
            reason,
            deadline.timeout().toSeconds());
      }
      while (!reason.isEmpty() && !deadline.isOver()) {
        Pause.of(PAUSE);
        reason = obstacle.get();
      }
      return reason;
    }

    /** Binds without listening, so that no client connects meanwhile. */
    private static String whyTaken(Address address, String setting) {
      try (Socket socket = new Socket()) {
        socket.setReuseAddress(true); // ignore old connections in TIME_WAIT
        socket.bind(address.resolve());
        return "";
      } catch (IOException e) {
        return "can't listen on "
            + address
            + ": "
            + e.getMessage()
            + ". The address must be free and belong to this machine: stop the process"
            + " that uses it, or choose another with "
            + setting;
      }
    }
  }
}
