package io.rafttsdb.node.security;

import static io.rafttsdb.node.security.TestIssuer.newKey;
import static io.rafttsdb.node.security.TestIssuer.sign;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jose.util.Base64URL;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.PlainJWT;
import com.nimbusds.jwt.SignedJWT;
import io.rafttsdb.node.config.ConfigError;
import io.rafttsdb.node.config.ConfigReader;
import io.rafttsdb.node.config.IssuerConfig;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.AccessCheck.Decision;
import io.rafttsdb.node.http.AccessCheck.Pass;
import io.rafttsdb.node.http.AccessCheck.Refusal;
import io.rafttsdb.node.http.UserLabel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** From the configuration to the decision, with a clock and fetches that the test drives. */
final class TokensTest {

  private static final String ISSUER = "https://issuer.invalid";
  private static final Instant START = Instant.parse("2030-01-01T00:00:00Z");
  private static final Instant END = START.plus(Duration.ofHours(1));
  private static final ECKey KEY = newKey("first");
  private static final String FILES =
      "certificate = c, private-key = k, node-authorities = a, users = u";
  private static final String HEAD = "name = sso, issuer = \"" + ISSUER + "\", audience = tsdb";
  private static final String MAPPINGS =
      """
      user-claim = email
      mappings = [
        { claims { sub = prometheus }, may = [send] }
        { claims { sub = 007, verified = true }, may = [admin] }
        { claims { "kubernetes.io".namespace = shop }, may = [send], label = "team=shop" }
        { claims { groups = shop }, may = [write], tenants = [shop] }
        { claims { groups = blog }, may = [write], tenants = [blog] }
        { claims { groups = all }, may = [read], tenants = ["*"] }
      ]
      """;

  @TempDir Path directory;
  private Instant now = START;
  private boolean isAgreed = true;
  private Duration running = Duration.ZERO;
  private final TokenClock clock =
      new TokenClock(() -> now, () -> isAgreed, () -> running.toNanos());
  private List<JWK> published = List.of(KEY);
  private boolean isDown;
  private int fetches;
  private IssuerKeys keys;
  private Logins logins;

  @BeforeEach
  void start() throws Exception {
    restart("");
    keys.fetch();
  }

  private void restart(String change) throws Exception {
    IssuerConfig config = read(FILES, HEAD + "\n" + MAPPINGS + change).getFirst();
    keys = new IssuerKeys("sso", this::fetch, new StoredKeys(directory.resolve("keys"), config));
    Issuer issuer = new Issuer(config, keys);
    Path file = Files.writeString(directory.resolve("users"), "ann read " + User.hash("a.b.c"));
    Users users = Users.read(file);
    logins = new Logins(() -> users, new Tokens(List.of(issuer), clock));
  }

  private JWKSet fetch() throws IOException {
    fetches++;
    if (isDown) {
      throw new IOException("down");
    }
    return new JWKSet(published).toPublicJWKSet();
  }

  private List<IssuerConfig> read(String files, String issuer) throws Exception {
    String text = "raft-tsdb.security {\n%s\nissuers = [{ %s }]\n}".formatted(files, issuer);
    return ConfigReader.read(Files.writeString(directory.resolve("node.conf"), text), Map.of())
        .issuers();
  }

  private static JWTClaimsSet.Builder of(String subject) {
    return TestIssuer.claims(ISSUER, subject, END);
  }

  private static String signed(JWSHeader.Builder header, JWSSigner signer) throws Exception {
    SignedJWT token = new SignedJWT(header.build(), of("prometheus").build());
    token.sign(signer);
    return token.serialize();
  }

  private Decision check(Access access, String token) {
    return logins.check(access, "Bearer " + token, false, "");
  }

  private Pass pass(String token) {
    Decision decision = check(Access.SEND, token);
    assertThat(decision).isInstanceOf(Pass.class);
    return (Pass) decision;
  }

  private void assertRefused(String token, int status, String words) {
    assertThat(check(Access.SEND, token))
        .isInstanceOfSatisfying(
            Refusal.class,
            refusal -> {
              assertThat(refusal.reason()).contains(words).doesNotContain("eyJ");
              assertThat(refusal.status()).as(refusal.reason()).isEqualTo(status);
            });
  }

  private void assertRefusedAfterAFetch(String token, String words) throws Exception {
    assertRefused(token, 503, "is fetching");
    keys.fetch();
    assertRefused(token, 401, words);
  }

  private void assertRefusedAfterTheLag(String token) throws Exception {
    assertRefused(token, 503, "is fetching");
    running = running.plus(Issuer.PUBLISHING_LAG_MAX).minusSeconds(1);
    assertRefused(token, 503, "is fetching");
    keys.fetch();
    assertRefused(token, 503, "is fetching");
    running = running.plusSeconds(1);
    assertRefusedAfterAFetch(token, "none of the issuer's keys");
  }

  @Test
  void aTokenGetsTheRightsOfItsMappingAndNoOthers() throws Exception {
    String token = sign(KEY, of("prometheus").audience(List.of("other", "tsdb")));

    assertThat(pass(token).user()).isEqualTo("sso/prometheus");
    assertThat(pass(token).rights())
        .containsExactlyInAnyOrder(Access.ANYONE, Access.USER, Access.SEND);
    assertThat(check(Access.READ, token))
        .isEqualTo(new Refusal(403, "user sso/prometheus lacks the role read"));
    assertThat(pass(sign(KEY, of("x").claim("kubernetes.io", Map.of("namespace", "shop")))).label())
        .isEqualTo(UserLabel.parse("team=shop"));
    assertThat(pass(sign(KEY, of("007").claim("verified", true))).rights()).contains(Access.ADMIN);
  }

  @Test
  void aTokenThatMatchesNoMappingGetsNothing() throws Exception {
    for (JWTClaimsSet.Builder claims :
        List.of(
            of("ann"),
            of("007"),
            of("7").claim("verified", true),
            of("x").claim("groups", "shopping"),
            of("x").claim("kubernetes.io", "shop"))) {
      String token = sign(KEY, claims);
      assertRefused(token, 403, "matches no mapping");
      assertThat(check(Access.USER, token)).isInstanceOf(Refusal.class);
      assertThat(logins.claimedUser("Bearer " + token).rights()).isEmpty();
      assertThat(logins.claimedUser("Bearer " + token).user()).startsWith("sso/");
    }
  }

  @Test
  void laterMappingsAddTenantsOnlyForTheSameRoles() throws Exception {
    List<String> groups = List.of("all", "blog", "shop");

    Pass pass = pass(sign(KEY, of("x").claim("groups", groups)));
    assertThat(pass.tenants()).containsExactlyInAnyOrder("shop", "blog");
    assertThat(pass.rights()).doesNotContain(Access.READ_OWN, Access.WRITE);
  }

  @Test
  void aUsersSecretMayLookLikeAToken() {
    assertThat(check(Access.READ, "a.b.c")).isInstanceOf(Pass.class);
    assertRefused("wrong", 401, Users.WRONG_SECRET);
  }

  @Test
  void tokensThatAreNotGenuineOrNotForThisClusterAreRefused() throws Exception {
    String good = sign(KEY, of("prometheus"));
    String[] parts = good.split("\\.", -1);
    var _ = pass(good);

    long pastS = START.minus(Issuer.CLOCK_SKEW).getEpochSecond() - 1;
    assertRefused(sign(KEY, of("prometheus").claim("exp", pastS)), 401, "expired at 2029");
    assertRefused(sign(KEY, of("prometheus").claim("exp", null)), 401, "never expires");
    assertRefused(sign(KEY, of("prometheus").audience("other")), 401, "audience tsdb");
    assertRefused(sign(KEY, of("prometheus").audience(List.of())), 401, "audience tsdb");
    assertRefused(sign(KEY, of("prometheus").issuer(ISSUER + "/")), 401, "not in security.issuers");
    assertRefused(sign(KEY, of("prometheus").issuer(null)), 401, "no claim iss");
    assertRefused(sign(KEY, of("").claim("groups", "shop")), 401, "no claim sub");
    assertRefusedAfterAFetch(sign(newKey("first"), of("prometheus")), "wrong signature");
    assertRefused(new PlainJWT(of("prometheus").build()).serialize(), 401, "nor a signed JWT");
    assertRefused(parts[0] + "." + parts[1] + ".", 401, "nor a signed JWT");
    String admin = of("007").claim("verified", true).build().toString();
    assertRefusedAfterAFetch(
        parts[0] + "." + Base64URL.encode(admin) + "." + parts[2], "signature");
    assertRefused(
        signed(
            new JWSHeader.Builder(JWSAlgorithm.HS256).keyID("first"),
            new MACSigner(KEY.toECPublicKey().getEncoded())),
        401,
        "RSA or ECDSA");
  }

  @Test
  void malformedTokensGet401() {
    String header = Base64URL.encode("{\"alg\":\"ES256\"}").toString();
    for (String json : List.of("null", "[]", "{\"exp\":\"x\"}", "{\"a\":" + "[".repeat(20_000))) {
      assertRefused(header + "." + Base64URL.encode(json) + ".AA", 401, "token");
      assertRefused(Base64URL.encode(json) + "." + header + ".AA", 401, "token");
    }
    assertRefused("..", 401, "nor a signed JWT");
    assertRefused("a.b." + "c".repeat(Tokens.TOKEN_CHARS_MAX), 401, "characters");
  }

  @Test
  void aKeyInTheTokenItselfCountsForNothing() throws Exception {
    ECKey own = newKey("own");
    String token =
        signed(
            new JWSHeader.Builder(JWSAlgorithm.ES256).jwk(own.toPublicJWK()), new ECDSASigner(own));

    assertRefusedAfterTheLag(token);
  }

  @Test
  void aTokenFromAClockThatIsAheadGets503UntilItsTime() throws Exception {
    Instant later = START.plusSeconds(300);
    String token = sign(KEY, of("prometheus").claim("nbf", later.getEpochSecond()));

    Logger logger = (Logger) LoggerFactory.getLogger(Logins.class);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.setLevel(Level.WARN);
    logger.addAppender(log);
    try {
      assertRefused(sign(newKey("unknown"), of("prometheus")), 503, "key is unknown");
      assertRefused(token, 503, "not valid yet");
      assertRefused(token, 503, "not valid yet");
    } finally {
      logger.detachAppender(log);
      logger.setLevel(null);
    }
    assertThat(log.list)
        .extracting(ILoggingEvent::getFormattedMessage)
        .filteredOn(line -> line.contains("not valid yet at " + START))
        .hasSize(1);
    now = later;
    var _ = pass(token);
  }

  @Test
  void aTokenHasExpiredOnlyByAClockThatIsAgreed() throws Exception {
    String token = sign(KEY, of("prometheus"));
    now = END.plus(Duration.ofDays(1));
    isAgreed = false;

    assertRefused(token, 503, "this node's clock");
    isAgreed = true;
    assertRefused(token, 401, "expired at");
  }

  @Test
  void aKeyThatIsPublishedLateGetsNo401() throws Exception {
    ECKey late = newKey("late");
    String token = sign(late, of("prometheus"));
    for (int minute = 0; minute < Issuer.PUBLISHING_LAG_MAX.toMinutes(); minute++) {
      assertRefused(token, 503, "is fetching");
      keys.fetch();
      running = running.plusMinutes(1);
    }
    published = List.of(KEY, late);
    keys.fetch();
    var _ = pass(token);

    // Another of the issuer's servers may still lag.
    published = List.of(KEY);
    keys.fetch();
    assertRefusedAfterTheLag(token);
  }

  @Test
  void aNewKeyUnderAKnownIdGetsNo401() throws Exception {
    ECKey next = newKey(KEY.getKeyID());
    String token = sign(next, of("prometheus"));
    published = List.of(next);
    isDown = true;

    assertRefused(token, 503, "is fetching");
    keys.fetch();
    assertRefused(token, 503, "can't fetch");
    isDown = false;
    keys.fetch();
    var _ = pass(token);
  }

  @Test
  void theLastKeysOutlastARestartWhileTheIssuerIsDown() throws Exception {
    ECKey next = newKey("next");
    published = List.of(next);
    keys.fetch();
    String token = sign(next, of("prometheus"));
    isDown = true;
    restart("");

    assertRefused(token, 503, "is fetching");
    for (int i = 0; i < 2; i++) {
      keys.fetch();
      var _ = pass(token);
      assertRefused(sign(KEY, of("prometheus")), 503, "can't fetch");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "issuer = \"https://issuer.invalid/\"",
        "keys-url = \"https://issuer.invalid/keys\"",
        "authorities = \"%s\"",
        "name = other"
      })
  void storedKeysCountOnlyForTheSameSource(String change) throws Exception {
    isDown = true;
    restart(change.replace("%s", directory.resolve("users").toString()));
    keys.fetch();

    assertThat(keys.known().keys().getKeys()).isEmpty();
  }

  @Test
  void theFirstVersionOfTheFileOfKeysIsRead() throws Exception {
    Files.writeString(
        directory.resolve("keys/sso.keys"),
        """
        raft-tsdb issuer-keys 1
        issuer = https://issuer.invalid
        url = https://issuer.invalid/.well-known/openid-configuration
        authorities = -
        key = {"kty":"EC","crv":"P-256","kid":"old","x":"f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU","y":"x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0"}
        crc32c = 54a69f45
        """);
    isDown = true;
    restart("");
    keys.fetch();

    assertThat(keys.known().keys().getKeys()).extracting(JWK::getKeyID).containsExactly("old");
  }

  @Test
  void aDamagedFileOfKeysIsIgnoredAndReplaced() throws Exception {
    Path file = directory.resolve("keys/sso.keys");
    String intact = Files.readString(file);
    assertThat(intact).startsWith("raft-tsdb issuer-keys 1\nissuer = " + ISSUER + "\n");
    Files.writeString(file, intact.replace("first", "worst"));
    isDown = true;
    restart("");
    keys.fetch();

    assertThat(keys.known().keys().getKeys()).isEmpty();
    isDown = false;
    keys.fetch();
    assertThat(file).hasContent(intact);
  }

  @Test
  void keysThatCannotBeStoredWorkAndLeaveNoOlderOnes() throws Exception {
    Files.createDirectory(directory.resolve("keys/sso.keys.tmp"));
    ECKey next = newKey("next");
    published = List.of(next);
    keys.fetch();

    var _ = pass(sign(next, of("prometheus")));
    assertThat(directory.resolve("keys/sso.keys")).doesNotExist();
  }

  @Test
  void wrongSignaturesAreLimitedWithoutHarmToKnownTokens() throws Exception {
    String known = sign(KEY, of("prometheus"));
    var _ = pass(known);
    ECKey wrong = newKey(KEY.getKeyID());
    for (int i = 0; i < FailedSignatures.PER_SECOND_MAX; i++) {
      var _ = pass(sign(KEY, of("prometheus").jwtID("t" + i)));
      String forged = sign(wrong, of("stranger" + i));
      assertRefused(forged, 503, "is fetching");
      assertRefused(forged, 503, "is fetching");
    }

    assertRefused(sign(wrong, of("prometheus")), 503, "was not checked");
    var _ = pass(known);
    published = List.of(KEY, newKey("second"));
    keys.fetch();
    var _ = pass(known);
    String unseen = sign(KEY, of("prometheus").jwtID("unseen"));
    assertRefused(unseen, 503, "was not checked");
    running = running.plusSeconds(1);
    var _ = pass(unseen);
  }

  @Test
  void aNewKeyGets503UntilItIsFetched() throws Exception {
    RSAKey next = new RSAKeyGenerator(2048).keyID("next").generate();
    published = List.of(KEY, next);
    String token =
        signed(new JWSHeader.Builder(JWSAlgorithm.RS256).keyID("next"), new RSASSASigner(next));

    for (int i = 0; i < 3; i++) {
      assertRefused(token, 503, "is fetching");
    }
    assertThat(fetches).as("a check never fetches").isEqualTo(1);
    assertThat(keys.round()).isEqualTo(IssuerKeys.PAUSE_MIN);
    assertThat(fetches).isEqualTo(2);
    var _ = pass(token);
  }

  @Test
  void whileTheIssuerIsDownKnownKeysWorkAndOthersGet503() throws Exception {
    String unknown = sign(newKey("unknown"), of("prometheus"));
    assertRefused(unknown, 503, "is fetching");
    isDown = true;
    keys.fetch();
    running = Issuer.PUBLISHING_LAG_MAX;

    var _ = pass(sign(KEY, of("prometheus")));
    assertRefused(unknown, 503, "can't fetch");
    isDown = false;
    keys.fetch();
    assertRefused(unknown, 401, "none of the issuer's keys");
  }

  @Test
  void aTokenIsVerifiedOnceUntilItExpiresOrTheKeysChange() throws Exception {
    String token = sign(KEY, of("prometheus"));
    Pass first = pass(token);

    keys.fetch();
    now = END;
    assertThat(pass(token)).isSameAs(first);
    now = END.plus(Issuer.CLOCK_SKEW);
    assertRefused(token, 401, "expired");

    now = START;
    published = List.of(newKey("second"));
    keys.fetch();
    assertRefusedAfterTheLag(token);
  }

  @Test
  void onlyTheTokensThatWereUsedLastAreRemembered() {
    RecentTokens<Integer> recent = new RecentTokens<>();
    for (int i = 0; i <= RecentTokens.TOKENS_MAX; i++) {
      recent.put("t" + i, i);
      assertThat(recent.get("t0")).isZero();
    }

    assertThat(recent.get("t1")).isNull();
    assertThat(recent.get("t2")).isEqualTo(2);
  }

  @Test
  void claimsBecomeShortWordsThatStayDistinct() throws Exception {
    assertThat(pass(sign(KEY, of("prometheus").claim("email", "é at\n\"x%@y"))).user())
        .isEqualTo("sso/%C3%A9%20at%0A%22x%25@y");
    assertRefused(sign(KEY, of("x").issuer("a\nb")), 401, "issuer a%0Ab is");
    String stem = "x".repeat(5000);
    assertThat(Claims.text(stem + 1)).hasSizeLessThan(250).isNotEqualTo(Claims.text(stem + 2));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          audience = null                                                 | issuers[0].audience: has no value
          audience = ""                                                   | issuers[0].audience: is empty
          name = "a/b"                                                    | issuers[0].name: expected 1 to 63
          issuer = "http://issuer.invalid"                                | issuers[0].issuer: expected an https://
          keys-url = "https://u:p@issuer.invalid"                         | issuers[0].keys-url: expected an https://
          secret-file = /no/such/file                                     | expected a file that this node can read
          audiences = [a]                                                 | issuers[0].audiences: unknown key
          mappings = []                                                   | issuers[0].mappings: is empty
          mappings = [{ may = [read] }]                                   | mappings[0].claims: has no value
          mappings = [{ claims {}, may = [read] }]                        | expected at least one claim
          mappings = [{ claims { a = b, c = null }, may = [read] }]       | expected one value for c
          mappings = [{ claims { a = b } }]                               | mappings[0].may: has no value
          mappings = [{ claims { a = b }, may = [node] }]                 | mappings[0] of sso: role "node"
          mappings = [{ claims { a = b }, may = [read], tenant = [x] }]   | mappings[0].tenant: unknown key
          mappings = [{ claims { a = b }, may = [read], tenants = [] }]   | mappings[0].tenants: is empty
          mappings = [{ claims { a = b }, may = [read], tenants = null }] | mappings[0].tenants: has no value
          mappings = [{ claims { a = b }, may = [read], label = x }]      | expected a label such as
          """)
  void aMistakeInTheConfigurationStopsTheStart(String line, String message) {
    assertThatThrownBy(
            () -> Tokens.of(read(FILES, HEAD + "\n" + MAPPINGS + line), directory, clock))
        .isInstanceOf(ConfigError.class)
        .hasMessageContaining(message);
  }

  @Test
  void issuersNeedTlsAndMustDiffer() {
    String issuer = HEAD + "\n" + MAPPINGS;

    assertThatThrownBy(() -> read("", issuer)).hasMessageContaining("needs TLS and users");
    assertThatThrownBy(() -> read(FILES, issuer + "}, {" + issuer + "name = other"))
        .hasMessageContaining("issuers[1].issuer: is the same");
  }
}
