package io.rafttsdb.cli;

import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.node.config.ConfigError;
import io.rafttsdb.node.config.ConfigReader;
import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.raft.log.DirectoryRefused.AccessDenied;
import io.rafttsdb.storage.api.FailureText;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that identify the stopped node. */
final class OfflineOptions {

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description = "The node's configuration file, as for server.")
  private @Nullable Path config;

  @Option(
      names = "--storage.tsdb.path",
      paramLabel = "DIR",
      description = "The node's data directory (default: data/).")
  private @Nullable String storagePath;

  @Option(
      names = "--web.listen-address",
      paramLabel = "HOST:PORT",
      description = "The node's HTTP listen address (default: 127.0.0.1:9090).")
  private @Nullable String listenAddress;

  @Option(
      names = "--accept-loss",
      description = "Continue even if some data is missing or unreadable, and accept its loss.")
  boolean acceptLoss;

  static int refuse(PrintWriter err, String what, IOException e) {
    AccessDenied denied = AccessDenied.of(e);
    err.println(denied == null ? what + FailureText.of(e) : denied.getMessage());
    return ExitCode.START_REFUSED;
  }

  static Consumer<String> progress(PrintWriter err) {
    return line -> {
      err.println(line);
      err.flush();
    };
  }

  NodeConfig config() throws ConfigError {
    Map<String, String> flags = new HashMap<>();
    if (storagePath != null) {
      flags.put("--storage.tsdb.path", storagePath);
    }
    if (listenAddress != null) {
      flags.put("--web.listen-address", listenAddress);
    }
    return ConfigReader.read(config, flags);
  }
}
