package io.rafttsdb.node.deploy;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

/** Serves a JDK and a Maven on loopback, with checksum files in their publishers' formats. */
final class ToolMirror implements AutoCloseable {

  enum Fault {
    NONE,
    WRONG_CHECKSUM,
    EMPTY_CHECKSUM,
    NO_CHECKSUM,
    BROKEN_CONNECTION,
    /** An archive stops halfway, until the mirror is repaired. */
    STALL
  }

  private final HttpServer server;
  private final byte[] linuxJdk;
  private final byte[] macJdk;
  private final byte[] maven;
  private final List<String> downloads = new CopyOnWriteArrayList<>();
  private final CompletableFuture<Boolean> repaired = new CompletableFuture<>();
  private volatile Fault fault = Fault.NONE;

  ToolMirror(byte[] linuxJdk, byte[] macJdk, byte[] maven) throws IOException {
    this.linuxJdk = linuxJdk;
    this.macJdk = macJdk;
    this.maven = maven;
    server = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    server.createContext("/", this::answer);
    server.start();
  }

  String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  /** The paths of the archives that were asked for. */
  List<String> downloads() {
    return List.copyOf(downloads);
  }

  void inject(Fault fault) {
    this.fault = fault;
  }

  void repair() {
    fault = Fault.NONE;
    repaired.complete(true);
  }

  private void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      String path = exchange.getRequestURI().getRawPath();
      boolean isMaven = path.startsWith("/maven/");
      byte[] archive = isMaven ? maven : path.contains("_mac_") ? macJdk : linuxJdk;
      if (path.endsWith(".tar.gz")) {
        downloads.add(path);
        sendArchive(exchange, archive);
      } else if (fault != Fault.NO_CHECKSUM && path.endsWith(isMaven ? ".sha512" : ".sha256.txt")) {
        String text =
            isMaven
                ? checksum("SHA-512", archive)
                : checksum("SHA-256", archive) + "  jdk.tar.gz\n";
        exchange.sendResponseHeaders(200, 0);
        exchange.getResponseBody().write(text.getBytes(UTF_8));
      } else {
        exchange.sendResponseHeaders(404, -1);
      }
    }
  }

  private void sendArchive(HttpExchange exchange, byte[] archive) throws IOException {
    int half = archive.length / 2;
    exchange.sendResponseHeaders(200, archive.length);
    exchange.getResponseBody().write(archive, 0, half);
    exchange.getResponseBody().flush();
    if (fault == Fault.BROKEN_CONNECTION) {
      throw new IOException("makes the server close the connection");
    }
    if (fault == Fault.STALL) {
      repaired.join();
    }
    exchange.getResponseBody().write(archive, half, archive.length - half);
  }

  private String checksum(String algorithm, byte[] archive) throws IOException {
    try {
      byte[] hash = MessageDigest.getInstance(algorithm).digest(archive);
      if (fault == Fault.WRONG_CHECKSUM) {
        hash[hash.length - 1] ^= 1;
      }
      return fault == Fault.EMPTY_CHECKSUM ? "" : HexFormat.of().formatHex(hash);
    } catch (NoSuchAlgorithmException e) {
      throw new IOException(e);
    }
  }

  @Override
  public void close() {
    repair();
    server.stop(0);
  }
}
