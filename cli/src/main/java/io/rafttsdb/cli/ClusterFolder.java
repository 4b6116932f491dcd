package io.rafttsdb.cli;

import io.rafttsdb.node.security.NodeAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The output of {@code init}, with whichever nodes' folders it still has. Later commands keep its
 * copies of a file equal.
 */
record ClusterFolder(Path top) {

  static final String CONFIG = "node.conf";
  static final String USERS = "users";
  static final String AUTHORITY = "authority.crt";
  static final String PROMETHEUS_AUTHORITY = "prometheus/raft-tsdb-ca.crt";
  static final String DATA_SOURCE = "grafana/datasources/raft-tsdb.yaml";
  static final String ENVIRONMENT = "admin.env";
  static final String HAPROXY = "haproxy.cfg";
  static final String NGINX = "nginx.conf";

  record NodeFolder(String name, Path path) {
    Path certificate() {
      return path.resolve(name + ".crt");
    }

    Path privateKey() {
      return path.resolve(name + ".key");
    }
  }

  Path certificates() {
    return top.resolve("certificates");
  }

  List<NodeFolder> nodes() throws IOException {
    try (Stream<Path> entries = Files.list(top)) {
      return entries
          .sorted()
          .map(each -> new NodeFolder(String.valueOf(each.getFileName()), each))
          .filter(
              node -> Files.exists(node.path.resolve(CONFIG)) && Files.exists(node.certificate()))
          .toList();
    }
  }

  /** Leaves out the nodes of another cluster. */
  List<NodeFolder> nodesOf(NodeAuthority authority) throws IOException {
    List<NodeFolder> own = new ArrayList<>();
    for (NodeFolder node : nodes()) {
      if (trusts(node.path.resolve(AUTHORITY), authority)) {
        own.add(node);
      }
    }
    return own;
  }

  private static boolean trusts(Path file, NodeAuthority authority) throws IOException {
    return Files.exists(file) && authority.isAmong(file);
  }

  /** Gives the nodes and clients the present CAs, and returns the files that have changed. */
  List<Path> spread(NodeAuthority authority) throws IOException {
    String pem = Files.readString(authority.certificate());
    List<Path> changed = new ArrayList<>();
    List<NodeFolder> nodes = nodesOf(authority);
    for (NodeFolder node : nodes) {
      edit(node.path.resolve(AUTHORITY), _ -> pem).ifPresent(changed::add);
    }
    if (!nodes.isEmpty() || trusts(top.resolve(PROMETHEUS_AUTHORITY), authority)) {
      edit(
              top.resolve(DATA_SOURCE),
              text ->
                  text.replaceFirst(
                      "(?s)(?<=tlsCACert: \\|\n)( *-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----\n)+",
                      pem.indent(8)))
          .ifPresent(changed::add);
      edit(top.resolve(PROMETHEUS_AUTHORITY), _ -> pem).ifPresent(changed::add);
    }
    return changed;
  }

  /**
   * Changes a file at once, and keeps its owner and mode. Empty if it is missing, or stays as it
   * is.
   */
  static Optional<Path> edit(Path file, UnaryOperator<String> change) throws IOException {
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    String before = Files.readString(file);
    String after = change.apply(before);
    if (after.equals(before)) {
      return Optional.empty();
    }
    Path real = file.toRealPath();
    Path next = real.resolveSibling(real.getFileName() + ".tmp");
    try {
      Files.copy(
          real, next, StandardCopyOption.COPY_ATTRIBUTES, StandardCopyOption.REPLACE_EXISTING);
      Files.writeString(next, after, StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.SYNC);
      Files.move(next, real, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(next);
    }
    return Optional.of(file);
  }
}
