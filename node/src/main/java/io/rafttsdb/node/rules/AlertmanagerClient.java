package io.rafttsdb.node.rules;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.config.NodeConfig.AlertmanagerAccess;
import io.rafttsdb.node.security.Authorities;
import io.rafttsdb.node.text.TextInput;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Posts to one Alertmanager, with its credentials and CA certificates. The secret file is read for
 * each request, the CA file again after a TLS failure. Thread-safe.
 */
final class AlertmanagerClient implements AutoCloseable {

  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final URI address;
  private final AlertmanagerAccess access;
  private @Nullable HttpClient http; // guarded by this

  AlertmanagerClient(URI address, AlertmanagerAccess access) {
    this.address = address;
    this.access = access;
  }

  /** Returns the HTTP status. */
  int post(String json) throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(address)
            .timeout(TIMEOUT)
            .header("Content-Type", "application/json")
            .POST(BodyPublishers.ofString(json));
    Path secretFile = access.secretFile();
    if (secretFile != null) {
      request.header("Authorization", authorization(access.user(), secret(secretFile)));
    }
    try {
      return http().send(request.build(), BodyHandlers.discarding()).statusCode();
    } catch (SSLException e) {
      close(); // the CA may have been rotated: read the file again for the next request
      throw e;
    }
  }

  private static String secret(Path file) throws IOException {
    try (InputStream text = TextInput.of(Files.newInputStream(file), null)) {
      String secret = new String(text.readAllBytes(), UTF_8).strip();
      if (secret.isEmpty() || secret.chars().anyMatch(Character::isISOControl)) {
        throw new IOException("expected one line with a password or token in " + file);
      }
      return secret;
    }
  }

  private static String authorization(@Nullable String user, String secret) {
    return user == null
        ? "Bearer " + secret
        : "Basic " + Base64.getEncoder().encodeToString((user + ":" + secret).getBytes(UTF_8));
  }

  private synchronized HttpClient http() throws IOException {
    if (http == null) {
      HttpClient.Builder builder =
          HttpClient.newBuilder()
              .version(HttpClient.Version.HTTP_1_1)
              .proxy(HttpClient.Builder.NO_PROXY)
              .connectTimeout(TIMEOUT);
      Path authorities = access.authorities();
      http =
          (authorities == null ? builder : builder.sslContext(Authorities.client(authorities)))
              .build();
    }
    return http;
  }

  @Override
  public synchronized void close() {
    if (http != null) {
      http.shutdownNow();
      http = null;
    }
  }
}
