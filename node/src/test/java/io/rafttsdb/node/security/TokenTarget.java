package io.rafttsdb.node.security;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.util.Base64URL;
import io.rafttsdb.fuzz.FuzzTarget;
import io.rafttsdb.node.config.IssuerConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;

/**
 * The first line is a token's header, and the rest its claims. They are signed here, since no
 * mutation would get past the signature.
 */
public final class TokenTarget implements FuzzTarget {

  private static final IssuerConfig CONFIG =
      new IssuerConfig(
          "sso",
          "https://issuer.invalid",
          "tsdb",
          null,
          null,
          null,
          "email",
          List.of(
              new IssuerConfig.Mapping(
                  Map.of(List.of("k8s", "team"), "7"), List.of("send"), "team=7", List.of()),
              new IssuerConfig.Mapping(
                  Map.of(List.of("groups"), "shop"), List.of("read"), null, List.of("shop"))));

  private static final TokenClock CLOCK =
      new TokenClock(InstantSource.fixed(Instant.ofEpochMilli(NOW_MS)), () -> true, () -> 0);

  private final ECKey key = TestIssuer.newKey("a");
  private final ECKey otherKey = TestIssuer.newKey("a");
  private final IssuerKeys keys;

  public TokenTarget() {
    try {
      Path directory = Files.createTempDirectory("keys");
      keys =
          new IssuerKeys(
              "sso", () -> new JWKSet(key.toPublicJWK()), new StoredKeys(directory, CONFIG));
      keys.fetch();
      Files.delete(directory.resolve("sso.keys"));
      Files.delete(directory);
    } catch (IOException | InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  @Override
  public boolean run(byte[] input) throws Exception {
    String text = new String(input, ISO_8859_1);
    Tokens tokens = new Tokens(List.of(new Issuer(CONFIG, keys)), CLOCK);
    String genuine = signed(text, key);
    Verdict verdict = tokens.check(genuine);
    for (String other : List.of(text, signed(text, otherKey))) {
      assertThat(tokens.check(other))
          .isInstanceOfAny(Verdict.Invalid.class, Verdict.Undecided.class);
    }
    String shown =
        switch (verdict) {
          case Verdict.Accepted accepted -> accepted.user().name();
          case Verdict.Unmapped unmapped -> unmapped.user();
          case Verdict.Invalid invalid -> invalid.reason();
          case Verdict.Undecided undecided -> undecided.reason();
        };
    assertThat(shown).as("a line of the log").doesNotContain("\n", "\r").hasSizeLessThan(1000);
    if (verdict instanceof Verdict.Accepted) {
      assertThat(tokens.check(genuine)).isEqualTo(verdict);
    }
    return verdict instanceof Verdict.Accepted;
  }

  private static String signed(String text, ECKey key) throws Exception {
    int end = Math.max(0, text.indexOf('\n'));
    String content =
        Base64URL.encode(text.substring(0, end).getBytes(ISO_8859_1))
            + "."
            + Base64URL.encode(text.substring(end).getBytes(ISO_8859_1));
    return content
        + "."
        + new ECDSASigner(key).sign(new JWSHeader(JWSAlgorithm.ES256), content.getBytes(US_ASCII));
  }

  @Override
  public List<byte[]> seeds() {
    return FuzzTarget.texts(
        """
        {"alg":"ES256","kid":"a"}
        {"iss":"https://issuer.invalid","aud":"tsdb","exp":1700000600,"sub":"a","k8s":{"team":7}}
        """,
        """
        {"typ":"JWT","alg":"ES256"}
        {"iss":"https://issuer.invalid","aud":["a","tsdb"],"nbf":1.6e9,"exp":1.8e9,
        "email":"é@b","groups":["blog","shop"]}
        """);
  }

  @Override
  public List<String> dictionary() {
    return FuzzTarget.words(
        """
        none HS256 RS256 ES512 null true {} [] "crit":["b64"], "b64":false, "jwk":{ "x5t":" "iat":
        \\n \\ud800 \\u0000 9223372036854775807 -1 e999
        """);
  }
}
