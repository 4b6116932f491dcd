package io.rafttsdb.node.rules.notify;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.config.NodeConfig.AlertmanagerAccess;
import io.rafttsdb.node.http.TenantCheck;
import io.rafttsdb.node.security.Authorities;
import io.rafttsdb.node.text.TextInput;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Path;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * Posts to one Alertmanager, with its credentials and CA certificates. The secret file is read for
 * each request, the CA file again after a TLS failure. It uses {@link HttpURLConnection}, since
 * {@code HttpClient} refuses host names with an underscore, which containers have.
 */
final class AlertmanagerClient {

  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** How much of an answer is read. */
  static final int TEXT_BYTES_MAX = 1000;

  /** The type of a subject alternative name, RFC 5280 §4.2.1.6. */
  private static final Integer DNS_NAME = 2;

  private final URI address;
  private final AlertmanagerAccess access;
  private volatile @Nullable SSLSocketFactory sockets;

  /** {@code text} is the start of the body, on one line. */
  record Answer(int status, String text) {}

  AlertmanagerClient(URI address, AlertmanagerAccess access) {
    this.address = address;
    this.access = access;
  }

  /** {@code tenant} is empty for alerts without one. */
  Answer post(byte[] json, String tenant) throws IOException, InterruptedException {
    // A socket has no timeout for writing, but interrupting a virtual thread closes its socket.
    FutureTask<Answer> exchange = new FutureTask<>(() -> exchange(json, tenant));
    Thread.ofVirtual().name("alertmanager-request").start(exchange);
    try {
      return exchange.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      throw new IOException("timed out after " + TIMEOUT.toSeconds() + " s", e);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof SSLException) {
        sockets = null; // the CA may have been rotated
      }
      throw e.getCause() instanceof IOException failure ? failure : new IOException(e.getCause());
    } finally {
      exchange.cancel(true);
    }
  }

  private Answer exchange(byte[] json, String tenant) throws IOException {
    HttpURLConnection connection = open();
    if (!tenant.isEmpty()) {
      connection.setRequestProperty(TenantCheck.HEADER, tenant);
    }
    try {
      try (OutputStream body = connection.getOutputStream()) {
        body.write(json);
      }
      int status = connection.getResponseCode();
      boolean isError = status >= HttpURLConnection.HTTP_BAD_REQUEST;
      try (InputStream body = isError ? connection.getErrorStream() : connection.getInputStream()) {
        String text = body == null ? "" : new String(body.readNBytes(TEXT_BYTES_MAX), UTF_8);
        return new Answer(status, text.replaceAll("[\\p{Cc}\\p{Zl}\\p{Zp}]+", " ").strip());
      }
    } catch (IOException e) {
      connection.disconnect();
      throw e;
    }
  }

  private HttpURLConnection open() throws IOException {
    HttpURLConnection connection =
        (HttpURLConnection) address.toURL().openConnection(Proxy.NO_PROXY);
    connection.setRequestMethod("POST");
    connection.setDoOutput(true);
    connection.setInstanceFollowRedirects(false);
    connection.setRequestProperty("Content-Type", "application/json");
    Path secretFile = access.secretFile();
    if (secretFile != null) {
      connection.setRequestProperty(
          "Authorization", authorization(access.user(), secret(secretFile)));
    }
    if (connection instanceof HttpsURLConnection secured) {
      Path authorities = access.authorities();
      if (authorities != null) {
        secured.setSSLSocketFactory(sockets(authorities));
      }
      if (connection.getURL().getHost().contains("_")) {
        secured.setHostnameVerifier(AlertmanagerClient::isCertified);
      }
    }
    return connection;
  }

  private SSLSocketFactory sockets(Path authorities) throws IOException {
    SSLSocketFactory known = sockets;
    if (known == null) {
      known = Authorities.client(authorities).getSocketFactory();
      sockets = known;
    }
    return known;
  }

  /** The JDK has checked the chain, but matches no name with an underscore. */
  private static boolean isCertified(String host, SSLSession session) {
    try {
      Collection<List<?>> names =
          ((X509Certificate) session.getPeerCertificates()[0]).getSubjectAlternativeNames();
      return names != null
          && names.stream()
              .anyMatch(name -> DNS_NAME.equals(name.get(0)) && covers(name.get(1) + "", host));
    } catch (SSLPeerUnverifiedException | CertificateParsingException e) {
      return false;
    }
  }

  /** Whether a certificate's name is the host's; a wildcard stands for the whole first label. */
  static boolean covers(String name, String host) {
    int dot = host.indexOf('.');
    return name.equalsIgnoreCase(host)
        || (dot > 0 && name.equalsIgnoreCase("*" + host.substring(dot)));
  }

  private static String secret(Path file) throws IOException {
    String secret = TextInput.readFile(file).strip();
    if (secret.isEmpty() || secret.chars().anyMatch(Character::isISOControl)) {
      throw new IOException("expected one line with a password or token in " + file);
    }
    return secret;
  }

  private static String authorization(@Nullable String user, String secret) {
    return user == null
        ? "Bearer " + secret
        : "Basic " + Base64.getEncoder().encodeToString((user + ":" + secret).getBytes(UTF_8));
  }
}
