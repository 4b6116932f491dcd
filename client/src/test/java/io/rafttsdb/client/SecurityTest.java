package io.rafttsdb.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.testing.Integration;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The client's side of TLS and authentication, against a server that has them. */
@Integration
class SecurityTest {

  private static final Duration LONG = Duration.ofSeconds(30);
  private static final String SECRET = "s3cret-wörd";
  private static final RemoteWriteRequest ONE_SAMPLE =
      RemoteWriteRequest.of(List.of(TimeSeries.of(Map.of("__name__", "up"), 1000, 1)));

  /** A context that shows a new certificate for 127.0.0.1 and trusts no other. */
  private static SSLContext selfSigned(Path directory) throws Exception {
    Path file = directory.resolve("store.p12");
    Process keytool =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-genkeypair",
                "-keyalg",
                "EC",
                "-dname",
                "CN=test",
                "-ext",
                "san=ip:127.0.0.1",
                "-keystore",
                file.toString(),
                "-storepass",
                "changeit")
            .redirectErrorStream(true)
            .start();
    String said =
        new String(
            keytool.getInputStream().readAllBytes(), java.nio.charset.StandardCharsets.UTF_8);
    assertThat(keytool.waitFor()).as(said).isZero();
    KeyStore store = KeyStore.getInstance("PKCS12");
    char[] password = "changeit".toCharArray();
    try (InputStream in = Files.newInputStream(file)) {
      store.load(in, password);
    }
    KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
    keys.init(store, password);
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    store.setCertificateEntry("trusted", store.getCertificate("mykey"));
    trust.init(store);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
    return context;
  }

  @Test
  void aServerWithATrustedCertificateIsWrittenToAndAnotherIsNot(@TempDir Path directory)
      throws Exception {
    SSLContext tls = selfSigned(directory);
    try (StubNode node = new StubNode(tls)) {
      node.then(204, "");
      ClientOptions options = ClientOptions.of(List.of(node.address()));
      try (RaftTsdbClient client = new RaftTsdbClient(options.with(tls))) {
        assertThat(client.write(ONE_SAMPLE, LONG)).isEqualTo(new WriteOutcome.Acknowledged());
      }
      try (RaftTsdbClient client = new RaftTsdbClient(options)) {
        assertThat(client.write(ONE_SAMPLE, Duration.ofSeconds(2)))
            .isInstanceOf(WriteOutcome.Unknown.class);
      }
      assertThat(node.asked()).hasSize(1);
    }
  }

  @Test
  void credentialsAreSentAndNeverPrinted() throws Exception {
    Queue<String> tokens = new ArrayDeque<>(List.of("first", "second"));
    try (StubNode node = new StubNode()) {
      ClientOptions options = ClientOptions.of(List.of(node.address()));
      node.then(204, "").then(503, "").then(401, "");
      ClientOptions basic = options.with(Credentials.basic("ann", SECRET));
      try (RaftTsdbClient client = new RaftTsdbClient(basic)) {
        client.write(ONE_SAMPLE, LONG);
      }
      ClientOptions bearer = options.with(Credentials.bearer(tokens::remove));
      try (RaftTsdbClient client = new RaftTsdbClient(bearer)) {
        assertThat(client.write(ONE_SAMPLE, LONG))
            .as("the first attempt may have stored it")
            .isInstanceOfSatisfying(
                WriteOutcome.Unknown.class,
                unknown -> assertThat(unknown.lastError()).startsWith("HTTP status 401"));
      }
      assertThat(node.asked())
          .map(asked -> asked.headers().getFirst("Authorization"))
          .containsExactly("Basic YW5uOnMzY3JldC13w7ZyZA==", "Bearer first", "Bearer second");
      assertThat(basic.toString()).contains("user ann").doesNotContain(SECRET, "YW5u");
      assertThat(options.with(Credentials.bearer(SECRET)).toString()).doesNotContain(SECRET);
    }
  }

  @Test
  void aSecretInAnAddressIsRefusedWithoutBeingPrinted() {
    List<URI> nodes = List.of(URI.create("http://ann:pw@127.0.0.1:9090"));
    assertThatThrownBy(() -> ClientOptions.of(nodes))
        .hasMessageContaining("credentials")
        .message()
        .doesNotContain("pw@");
  }
}
