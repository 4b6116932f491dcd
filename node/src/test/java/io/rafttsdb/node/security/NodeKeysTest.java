package io.rafttsdb.node.security;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.node.config.NodeConfig.SecurityFiles;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow
final class NodeKeysTest {

  @TempDir Path directory;

  private final AtomicLong nanos = new AtomicLong();

  private static X509Certificate shown(NodeKeys keys) {
    X509Certificate[] chain = keys.key().getCertificateChain("node");
    assertThat(chain).isNotNull();
    return chain[0];
  }

  /** As somebody renews it by hand: one file, and a while later the other. */
  @Test
  void aRenewedCertificateIsShownOnceItsKeyIsThere() throws Exception {
    TestAuthority authority = TestAuthority.in(directory);
    SecurityFiles files = authority.certify("node");
    NodeKeys keys = new NodeKeys(files, nanos::get);
    X509Certificate first = shown(keys);
    assertThat(keys.expiry()).isEqualTo(first.getNotAfter().toInstant());

    SecurityFiles renewed = authority.certify("renewed");
    Instant later = Instant.ofEpochSecond(2_000_000_000);
    Files.copy(renewed.certificate(), files.certificate(), REPLACE_EXISTING);
    touch(files.certificate(), later);
    assertThat(shown(keys)).as("not looked at yet").isEqualTo(first);
    nanos.addAndGet(ReloadedFiles.CHECK_PERIOD.toNanos());
    assertThat(shown(keys)).as("without its key").isEqualTo(first);

    Files.copy(renewed.privateKey(), files.privateKey(), REPLACE_EXISTING);
    touch(files.privateKey(), later);
    nanos.addAndGet(ReloadedFiles.CHECK_PERIOD.toNanos());
    assertThat(shown(keys).getSubjectX500Principal().getName()).isEqualTo("CN=renewed");
  }

  /** Both are called the same. */
  @Test
  void duringAChangeOfTheAuthorityNodesOfBothAreTrusted() throws Exception {
    SecurityFiles before = TestAuthority.in(directory.resolve("before")).certify("node");
    SecurityFiles after = TestAuthority.in(directory.resolve("after")).certify("node");
    Path both =
        Files.writeString(
            directory.resolve("both"),
            Files.readString(before.nodeAuthorities()) + Files.readString(after.nodeAuthorities()));

    for (SecurityFiles own : List.of(before, after)) {
      NodeKeys keys =
          new NodeKeys(
              new SecurityFiles(own.certificate(), own.privateKey(), both, own.users()),
              nanos::get);
      for (SecurityFiles other : List.of(before, after)) {
        X509Certificate[] chain =
            Pem.certificates(other.certificate()).toArray(X509Certificate[]::new);
        assertThatNoException().isThrownBy(() -> keys.trust().checkClientTrusted(chain, "EC"));
      }
    }
    X509Certificate[] stranger =
        Pem.certificates(after.certificate()).toArray(X509Certificate[]::new);
    NodeKeys ofOne = new NodeKeys(before, nanos::get);
    assertThatThrownBy(() -> ofOne.trust().checkClientTrusted(stranger, "EC"))
        .isInstanceOf(CertificateException.class);
  }

  private static void touch(Path file, Instant time) throws IOException {
    Files.setLastModifiedTime(file, java.nio.file.attribute.FileTime.from(time));
  }

  @Test
  void filesThatDoNotBelongTogetherAreNamed() throws Exception {
    TestAuthority authority = TestAuthority.in(directory);
    SecurityFiles one = authority.certify("one");
    SecurityFiles other = authority.certify("other");

    assertThatThrownBy(() ->
            new NodeKeys(
                new SecurityFiles(
                    one.certificate(), other.privateKey(), one.nodeAuthorities(), one.users()),
                nanos::get))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("other.key is not the key of the certificate in");
  }
}
