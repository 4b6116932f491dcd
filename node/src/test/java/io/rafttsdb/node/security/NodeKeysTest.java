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
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow
final class NodeKeysTest {

  @TempDir Path directory;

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
    NodeKeys keys = new NodeKeys(files, List::of, () -> false);
    X509Certificate first = shown(keys);
    assertThat(keys.files.get().expiry()).isEqualTo(first.getNotAfter().toInstant());

    SecurityFiles renewed = authority.certify("renewed");

    Files.copy(renewed.certificate(), files.certificate(), REPLACE_EXISTING);

    assertThat(shown(keys)).as("not looked at yet").isEqualTo(first);
    reload(keys);
    assertThat(shown(keys)).as("without its key").isEqualTo(first);

    Files.copy(renewed.privateKey(), files.privateKey(), REPLACE_EXISTING);

    reload(keys);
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
              List::of,
              () -> false);
      for (SecurityFiles other : List.of(before, after)) {
        X509Certificate[] chain =
            Pem.certificates(other.certificate()).toArray(X509Certificate[]::new);
        assertThatNoException().isThrownBy(() -> keys.trust().checkClientTrusted(chain, "EC"));
      }
    }
    X509Certificate[] stranger =
        Pem.certificates(after.certificate()).toArray(X509Certificate[]::new);
    NodeKeys ofOne = new NodeKeys(before, List::of, () -> false);
    assertThatThrownBy(() -> ofOne.trust().checkClientTrusted(stranger, "EC"))
        .isInstanceOf(CertificateException.class);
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
                List::of,
                () -> false))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("other.key is not the key of the certificate in");
  }

  @Test
  void aCertificateThatPeersWouldRefuseIsNotLoaded() throws Exception {
    SecurityFiles files = TestAuthority.in(directory).certify("node");
    NodeAuthority own = NodeAuthority.in(directory);
    own.certify("node", List.of("*.example.org"));
    NodeKeys keys = new NodeKeys(files, () -> List.of("b1.example.org"), () -> false);
    X509Certificate first = shown(keys);

    own.certify("node", List.of("b2.example.org"));
    reload(keys);
    assertThat(keys.files.problem().orElseThrow()).contains("would refuse", "b1.example.org");

    NodeAuthority other = NodeAuthority.in(directory.resolve("other"));
    other.certify("node", List.of("b1.example.org"));
    Files.copy(other.certificate("node"), files.certificate(), REPLACE_EXISTING);
    Files.copy(other.privateKey("node"), files.privateKey(), REPLACE_EXISTING);
    reload(keys);
    assertThat(keys.files.problem().orElseThrow())
        .endsWith("no CA of node-authorities has signed it");
    assertThat(shown(keys)).isEqualTo(first);
  }

  private static void reload(NodeKeys keys) {
    boolean _ = keys.files.check();
    boolean _ = keys.files.check();
  }
}
