package io.rafttsdb.node.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.interfaces.ECPrivateKey;
import java.util.Arrays;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class PemTest {

  /** Of the key within its PKCS #8 form, which begins with two elements of a known size. */
  private static final int RSA_KEY_AT = 26;

  @TempDir Path directory;

  private Path file(String type, byte[] der) throws IOException {
    return file(Pem.text(type, der));
  }

  private Path file(String text) throws IOException {
    return Files.writeString(directory.resolve("file.pem"), text);
  }

  @ParameterizedTest
  @CsvSource({"RSA, 2048", "EC, 256", "EC, 521", "EdDSA, 255"})
  void aKeyIsReadWhateverKindItIs(String algorithm, int bits) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
    generator.initialize(bits);
    PrivateKey key = generator.generateKeyPair().getPrivate();

    assertThat(Pem.privateKey(file("PRIVATE KEY", key.getEncoded()))).isEqualTo(key);
  }

  @ParameterizedTest
  @CsvSource({"UTF-8", "UTF-16LE"})
  void aByteOrderMarkHidesNoCertificate(String charset) throws Exception {
    Path plain = TestAuthority.in(directory.resolve("tls")).certify("n0").certificate();
    byte[] marked = ("\ufeff" + Files.readString(plain)).getBytes(Charset.forName(charset));
    assertThat(Pem.certificates(Files.write(directory.resolve("marked.crt"), marked)))
        .isEqualTo(Pem.certificates(plain));
  }

  /** PKCS #1, as cert-manager writes it by default. */
  @Test
  void anRsaKeyIsReadInItsOldForm() throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
    generator.initialize(2048);
    PrivateKey key = generator.generateKeyPair().getPrivate();
    byte[] whole = key.getEncoded();
    byte[] old = Arrays.copyOfRange(whole, RSA_KEY_AT, whole.length);

    assertThat(Pem.privateKey(file("RSA PRIVATE KEY", old))).isEqualTo(key);
  }

  /** RFC 5915, as {@code openssl ecparam -genkey} writes it, with the curve before it. */
  @Test
  void anEcKeyIsReadInItsOldForm() throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(256);
    KeyPair pair = generator.generateKeyPair();
    ECPrivateKey key = (ECPrivateKey) pair.getPrivate();
    String number = key.getS().toString(16);
    String old = "307702010104" + "20" + "0".repeat(64 - number.length()) + number;
    String curve = "a00a" + "06082a8648ce3d030107";
    String whole = HexFormat.of().formatHex(pair.getPublic().getEncoded());
    String point = "a144" + whole.substring(whole.length() - 2 * 68);
    Path file = file("EC PRIVATE KEY", HexFormat.of().parseHex(old + curve + point));
    Files.writeString(
        file,
        "-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n"
            + Files.readString(file));

    assertThat(Pem.privateKey(file))
        .isInstanceOfSatisfying(
            ECPrivateKey.class, read -> assertThat(read.getS()).isEqualTo(key.getS()));
  }

  @ParameterizedTest
  @CsvSource({
    "nothing, 'has no private key, expected -----BEGIN PRIVATE KEY-----'",
    "ENCRYPTED, 'has a private key that is ENCRYPTED; convert it to unencrypted PKCS #8:"
        + " openssl pkey'",
    "EC, has a private key that can't be read",
  })
  void anInvalidKeyIsReported(String type, String reason) throws IOException {
    Path file = file(type + " PRIVATE KEY", new byte[] {1, 2, 3});

    assertThatThrownBy(() -> Pem.privateKey(type.equals("nothing") ? file("nothing") : file))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("file.pem " + reason);
  }

  @Test
  void anInvalidCertificateIsReported() throws IOException {
    assertThatThrownBy(() -> Pem.certificates(file("")))
        .hasMessageContaining("file.pem has no certificate");
    assertThatThrownBy(() -> Pem.certificates(file("CERTIFICATE", new byte[] {1, 2, 3})))
        .hasMessageContaining("file.pem has a corrupt certificate");
  }
}
