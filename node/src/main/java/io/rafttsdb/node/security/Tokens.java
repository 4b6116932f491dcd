package io.rafttsdb.node.security;

import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.rafttsdb.node.config.ConfigError;
import io.rafttsdb.node.config.IssuerConfig;
import io.rafttsdb.node.http.AccessCheck.Pass;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.security.IssuerKeys.Known;
import io.rafttsdb.raft.schedule.LoopFailures;
import java.nio.file.Path;
import java.text.ParseException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks signed tokens (JWTs) of the configured issuers, and remembers the genuine ones. Never
 * waits, since the event loops call it. Thread-safe.
 */
final class Tokens implements MetricSource, AutoCloseable {

  /** Bounds what a stranger can have an event loop parse. */
  static final int TOKEN_CHARS_MAX = 32 << 10;

  private static final String BEARER = "Bearer ";

  /** A verdict holds until the token expires, or its issuer's keys change. */
  private record Verified(Verdict verdict, Instant end, IssuerKeys keys, long generation) {
    boolean holds(Instant now) {
      return now.isBefore(end) && keys.known().generation() == generation;
    }
  }

  private final List<Issuer> issuers;
  private final TokenClock clock;
  private final RecentTokens<Verified> verified = new RecentTokens<>();

  Tokens(List<Issuer> issuers, TokenClock clock) {
    this.issuers = List.copyOf(issuers);
    this.clock = clock;
  }

  static Tokens none() {
    return new Tokens(
        List.of(), new TokenClock(InstantSource.fixed(Instant.EPOCH), () -> true, () -> 0));
  }

  static Tokens of(List<IssuerConfig> configs, Path keysDirectory, TokenClock clock)
      throws ConfigError {
    List<Issuer> issuers = new ArrayList<>();
    for (IssuerConfig each : configs) {
      var client = new IssuerClient(each, IssuerClient.TIMEOUT);
      var stored = new StoredKeys(keysDirectory, each);
      issuers.add(new Issuer(each, new IssuerKeys(each.name(), client, stored)));
    }
    return new Tokens(issuers, clock);
  }

  void start(LoopFailures failures) {
    issuers.forEach(issuer -> issuer.keys().start(failures));
  }

  /** The JWT in an {@code Authorization} header; null if it has none, or there is no issuer. */
  @Nullable String in(String authorization) {
    boolean isToken =
        !issuers.isEmpty()
            && authorization.regionMatches(true, 0, BEARER, 0, BEARER.length())
            && authorization.indexOf('.') != authorization.lastIndexOf('.');
    return isToken ? authorization.substring(BEARER.length()).strip() : null;
  }

  Verdict check(String token) {
    if (token.length() > TOKEN_CHARS_MAX) {
      return new Verdict.Invalid("the token has more than " + TOKEN_CHARS_MAX + " characters");
    }
    String hash = User.hash(token);
    Verified before = verified.get(hash);
    return before != null && before.holds(clock.time().instant())
        ? before.verdict
        : verify(token, hash, before != null);
  }

  @SuppressWarnings("JavaUtilDate") // the library's type
  private Verdict verify(String token, String hash, boolean wasGenuine) {
    SignedJWT parsed;
    JWTClaimsSet claims;
    try {
      parsed = SignedJWT.parse(token);
      claims = parsed.getJWTClaimsSet();
    } catch (ParseException | RuntimeException e) {
      // The library's message may quote the token.
      return new Verdict.Invalid("the bearer token is neither a user's secret nor a signed JWT");
    }
    String claimed = claims.getIssuer();
    for (Issuer issuer : issuers) {
      if (issuer.config().issuer().equals(claimed)) {
        Known known = issuer.keys().known();
        Verdict verdict = issuer.check(parsed, claims, hash, wasGenuine, known, clock.now());
        if (verdict instanceof Verdict.Accepted || verdict instanceof Verdict.Unmapped) {
          Instant end = claims.getExpirationTime().toInstant().plus(Issuer.CLOCK_SKEW);
          verified.put(hash, new Verified(verdict, end, issuer.keys(), known.generation()));
        }
        return verdict;
      }
    }
    return new Verdict.Invalid(
        claimed == null
            ? "the token has no claim iss"
            : "the token's issuer " + Claims.text(claimed) + " is not in security.issuers");
  }

  /** The user of a token that was genuine when it was last verified, without rights. */
  Pass claimedUser(String token) {
    Verified before = verified.get(User.hash(token));
    if (before == null) {
      return Pass.NOBODY;
    }
    return switch (before.verdict) {
      case Verdict.Accepted accepted -> accepted.user().withoutRights();
      case Verdict.Unmapped(String user) -> new Pass(user, null, Set.of(), Set.of());
      case Verdict.Invalid _, Verdict.Undecided _ -> Pass.NOBODY;
    };
  }

  @Override
  public void collect(MetricSink sink) {
    for (Issuer issuer : issuers) {
      sink.with("issuer", issuer.config().name())
          .gauge(
              "raft_tsdb_issuer_fetch_failing",
              "Whether the last attempt to fetch the keys of an issuer of tokens has failed.",
              issuer.keys().known().problem().isEmpty() ? 0 : 1);
    }
  }

  @Override
  public void close() {
    issuers.forEach(issuer -> issuer.keys().close());
  }
}
