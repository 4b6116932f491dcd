package io.rafttsdb.node.rules.notify;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.config.NodeConfig.AlertmanagerAccess;
import io.rafttsdb.node.http.Caller;
import io.rafttsdb.node.http.TenantCheck;
import io.rafttsdb.node.security.Authorities;
import io.rafttsdb.node.text.Passwords;
import io.rafttsdb.node.text.TextInput;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.net.URL;
import java.nio.file.Path;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Set;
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

  /** As in Prometheus. */
  private static final int REDIRECTS_MAX = 10;

  /** These ask for the same request at another address. */
  private static final Set<Integer> REPEAT_THERE = Set.of(307, 308);

  /** These also lead to login pages, so they are followed only to the path for alerts. */
  private static final Set<Integer> MOVED = Set.of(301, 302);

  /** The type of a subject alternative name, RFC 5280 §4.2.1.6. */
  private static final Integer DNS_NAME = 2;

  private final URI address;
  private final AlertmanagerAccess access;
  private volatile @Nullable SSLSocketFactory sockets;

  /** {@code text} is the start of the body, on one line. */
  record Answer(int status, String text) {
    String shown() {
      return "status " + status + ": " + text;
    }
  }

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

  /**
   * Follows redirects itself: the JDK would turn some into a GET, which succeeds without effect.
   */
  private Answer exchange(byte[] json, String tenant) throws IOException {
    Path secretFile = access.secretFile();
    String secret = secretFile == null ? null : secret(secretFile);
    URI target = address;
    for (int redirects = 0; redirects <= REDIRECTS_MAX; redirects++) {
      HttpURLConnection connection = open(target, secret);
      if (!tenant.isEmpty()) {
        connection.setRequestProperty(TenantCheck.HEADER, tenant);
      }
      Answer answer = exchange(connection, json, secret);
      String location = connection.getHeaderField("Location");
      if (answer.status() / 100 != 3 || location == null) {
        return redirects == 0 ? answer : redirected(answer, target, connection.getContentType());
      }
      target = resolve(target, location);
      if (!REPEAT_THERE.contains(answer.status())
          && !(MOVED.contains(answer.status()) && takesAlerts(target))) {
        throw misled(target);
      }
    }
    throw new IOException("it redirects more than " + REDIRECTS_MAX + " times; check its proxy");
  }

  /** The answer at the end of redirects. A login page says 200 to anything. */
  private Answer redirected(Answer answer, URI target, @Nullable String type) throws IOException {
    if (answer.status() / 100 == 2) {
      if (!takesAlerts(target) && type != null && type.startsWith("text/html")) {
        throw misled(target);
      }
      return answer;
    }
    String secret =
        access.secretFile() == null || getsSecret(address, target)
            ? ""
            : ", which gets no credentials unless it is in the setting alertmanagers";
    return new Answer(
        answer.status(), answer.text() + " (after a redirect to " + shown(target) + secret + ")");
  }

  private static boolean takesAlerts(URI target) {
    return String.valueOf(target.getPath()).endsWith(Alertmanager.PATH);
  }

  private static URI resolve(URI from, String location) throws IOException {
    URI target;
    try {
      target = from.resolve(location);
    } catch (IllegalArgumentException e) {
      throw new IOException("it redirects to an invalid address; check its proxy", e);
    }
    if (target.getRawAuthority() == null
        || !(isSecure(target) || "http".equalsIgnoreCase(target.getScheme()))) {
      throw new IOException("it redirects to an address that is not HTTP; check its proxy");
    }
    return target;
  }

  private static IOException misled(URI target) throws IOException {
    return new IOException(
        "it redirects to "
            + shown(target)
            + ", which takes no alerts. If that is a login page, check the credentials under"
            + " alertmanager in the configuration, and otherwise the setting alertmanagers");
  }

  /** Without the user and the query, which may hold a secret. */
  private static String shown(URI target) throws IOException {
    URL url = target.toURL();
    String port = url.getPort() < 0 ? "" : ":" + url.getPort();
    return Caller.shortened(
        url.getProtocol() + "://" + url.getHost() + port + url.getPath(), TEXT_BYTES_MAX);
  }

  private static boolean isSecure(URI address) {
    return "https".equalsIgnoreCase(address.getScheme());
  }

  /** The secret stays on the configured host, and stays encrypted if it was. */
  static boolean getsSecret(URI configured, URI target) throws IOException {
    // A URI has no host if that has an underscore.
    return configured.toURL().getHost().equalsIgnoreCase(target.toURL().getHost())
        && (isSecure(target) || !isSecure(configured));
  }

  private Answer exchange(HttpURLConnection connection, byte[] json, @Nullable String secret)
      throws IOException {
    try {
      try (OutputStream body = connection.getOutputStream()) {
        body.write(json);
      }
      int status = connection.getResponseCode();
      boolean isError = status >= HttpURLConnection.HTTP_BAD_REQUEST;
      try (InputStream body = isError ? connection.getErrorStream() : connection.getInputStream()) {
        String text = body == null ? "" : new String(body.readNBytes(TEXT_BYTES_MAX), UTF_8);
        if (secret != null) {
          text =
              Passwords.hiddenInAnswer(Passwords.hiddenInAnswer(text, credentials(secret)), secret);
        }
        return new Answer(status, text.replaceAll("[\\p{Cc}\\p{Zl}\\p{Zp}]+", " ").strip());
      }
    } catch (IOException e) {
      connection.disconnect();
      throw e;
    }
  }

  private HttpURLConnection open(URI target, @Nullable String secret) throws IOException {
    HttpURLConnection connection =
        (HttpURLConnection) target.toURL().openConnection(Proxy.NO_PROXY);
    connection.setRequestMethod("POST");
    connection.setDoOutput(true);
    connection.setInstanceFollowRedirects(false);
    connection.setRequestProperty("Content-Type", "application/json");
    // Some firewalls refuse the JDK's own name as that of a robot.
    connection.setRequestProperty("User-Agent", "raft-tsdb");
    if (secret != null && getsSecret(address, target)) {
      connection.setRequestProperty(
          "Authorization", (access.user() == null ? "Bearer " : "Basic ") + credentials(secret));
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

  /** What follows the scheme in the header Authorization. */
  private String credentials(String secret) {
    String user = access.user();
    return user == null
        ? secret
        : Base64.getEncoder().encodeToString((user + ":" + secret).getBytes(UTF_8));
  }
}
