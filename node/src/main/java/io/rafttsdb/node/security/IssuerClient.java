package io.rafttsdb.node.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.util.JSONObjectUtils;
import io.rafttsdb.node.config.IssuerConfig;
import io.rafttsdb.node.text.Passwords;
import io.rafttsdb.node.text.TextInput;
import io.rafttsdb.storage.api.FailureText;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.text.ParseException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;

/**
 * Fetches an issuer's public keys over HTTPS, and follows no redirect. It reads the files with the
 * CAs and the secret each time, since Kubernetes replaces them.
 */
final class IssuerClient implements IssuerKeys.Source {

  /** For each of the two requests, from the connection to the answer's last byte. */
  static final Duration TIMEOUT = Duration.ofSeconds(10);

  static final int ANSWER_BYTES_MAX = 1 << 20;

  /** As RFC 7518 demands. */
  private static final int RSA_BITS_MIN = 2048;

  private static final Pattern SECRET = Pattern.compile("\\p{Graph}+");

  private final IssuerConfig config;
  private final Duration timeout;

  IssuerClient(IssuerConfig config, Duration timeout) {
    this.config = config;
    this.timeout = timeout;
  }

  @Override
  public JWKSet fetch() throws IOException, InterruptedException {
    HttpClient.Builder builder = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
    Path authorities = config.authorities();
    if (authorities != null) {
      builder.sslContext(Authorities.client(authorities));
    }
    HttpClient http = builder.build();
    try {
      URI url = config.keysUrl() != null ? config.firstUrl() : discover(http);
      return usableKeys(get(http, url), url);
    } finally {
      http.shutdownNow();
    }
  }

  private URI discover(HttpClient http) throws IOException, InterruptedException {
    URI url = config.firstUrl();
    Map<String, Object> found = get(http, url);
    if (!config.issuer().equals(found.get("issuer"))) {
      throw new IOException(
          shown(url) + " is of the issuer " + Claims.text(String.valueOf(found.get("issuer"))));
    }
    try {
      return IssuerConfig.httpsUrl(String.valueOf(found.get("jwks_uri")));
    } catch (IllegalArgumentException e) {
      throw new IOException("jwks_uri of " + shown(url) + ": " + e.getMessage(), e);
    }
  }

  private static JWKSet usableKeys(Map<String, Object> json, URI url) throws IOException {
    JWKSet all;
    try {
      all = JWKSet.parse(json).toPublicJWKSet();
    } catch (ParseException | RuntimeException e) {
      throw new IOException(shown(url) + " is no valid set of keys (JWKS)", e);
    }
    JWKSet usable =
        new JWKSet(
            all.getKeys().stream()
                .filter(key ->
                    key instanceof ECKey || (key instanceof RSAKey && key.size() >= RSA_BITS_MIN))
                .toList());
    if (usable.isEmpty()) {
      throw new IOException(shown(url) + " has no EC key, and no RSA key of 2048 bits or more");
    }
    return usable;
  }

  private Map<String, Object> get(HttpClient http, URI url)
      throws IOException, InterruptedException {
    HttpRequest.Builder request = HttpRequest.newBuilder(url).header("User-Agent", "raft-tsdb");
    Path secretFile = config.secretFile();
    boolean isConfigured = url.getRawAuthority().equals(config.firstUrl().getRawAuthority());
    if (secretFile != null && isConfigured) {
      request.header("Authorization", "Bearer " + secret(secretFile));
    }
    HttpResponse<String> answer = send(http, request.build());
    if (answer.statusCode() != 200) {
      String hint =
          secretFile == null || isConfigured ? "" : "; it gets the secret only as keys-url";
      throw new IOException(shown(url) + " answered " + answer.statusCode() + hint);
    }
    try {
      return requireNonNull(JSONObjectUtils.parse(answer.body()));
    } catch (ParseException | RuntimeException e) {
      throw new IOException(shown(url) + " answered with no JSON object", e);
    }
  }

  private HttpResponse<String> send(HttpClient http, HttpRequest request)
      throws IOException, InterruptedException {
    try {
      return http.sendAsync(
              request, BodyHandlers.limiting(BodyHandlers.ofString(UTF_8), ANSWER_BYTES_MAX))
          .get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      throw new IOException(
          shown(request.uri()) + " has not answered within " + timeout.toSeconds() + " s", e);
    } catch (ExecutionException e) {
      Throwable cause = e.getCause() == null ? e : e.getCause();
      throw new IOException(shown(request.uri()) + ": " + FailureText.of(cause), e);
    }
  }

  /** Its query may hold a token. */
  private static String shown(URI url) {
    return Passwords.hiddenInAddress(url.toString());
  }

  /** The HTTP client's own refusal would quote the secret. */
  private static String secret(Path file) throws IOException {
    String secret = TextInput.readFile(file).strip();
    if (!SECRET.matcher(secret).matches()) {
      throw new IOException("expected one line with a token in " + file);
    }
    return secret;
  }
}
