package io.rafttsdb.node.security;

import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSet;
import io.rafttsdb.raft.schedule.LoopFailures;
import io.rafttsdb.raft.schedule.Rounds;
import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The keys of one issuer, which a thread of their own fetches. They stay in force for as long as
 * that fails, also across a restart. Thread-safe.
 */
final class IssuerKeys implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(IssuerKeys.class);

  /** Anybody can send tokens with unknown keys, and must not make a node flood the issuer. */
  static final Duration PAUSE_MIN = Duration.ofSeconds(5);

  /** So long a key may still work after the issuer has withdrawn it. */
  private static final Duration REFRESH_PERIOD = Duration.ofMinutes(5);

  private static final Duration RETRY_PERIOD = Duration.ofSeconds(30);

  @FunctionalInterface
  interface Source {
    JWKSet fetch() throws IOException, InterruptedException;
  }

  /**
   * @param generation changes with the keys
   * @param fetch the number of the last fetch that has ended, from 1 on
   * @param problem why that failed; else empty
   */
  record Known(JWKSet keys, long generation, long fetch, String problem) {}

  private final String name;
  private final Source source;
  private final StoredKeys stored;
  private final Rounds rounds;
  private final BlockingQueue<Boolean> wanted = new ArrayBlockingQueue<>(1);
  private final AtomicLong fetchesBegun = new AtomicLong();
  private volatile Known known = new Known(new JWKSet(), 0, 0, "");

  // Owned by the thread that fetches.
  private boolean isStored;

  IssuerKeys(String name, Source source, StoredKeys stored) {
    this.name = name;
    this.source = source;
    this.stored = stored;
    this.rounds = new Rounds("issuer-" + name, this::round);
  }

  void start(LoopFailures failures) {
    var _ = want();
    rounds.start(failures);
  }

  Known known() {
    return known;
  }

  /** Asks for a fetch without waiting, and returns the number of the first that begins from now. */
  long want() {
    long next = fetchesBegun.get() + 1;
    boolean _ = wanted.offer(true);
    return next;
  }

  /** Returns the pause in which nothing is fetched, whatever is wanted. */
  Duration round() throws InterruptedException {
    Duration period = known.problem.isEmpty() ? REFRESH_PERIOD : RETRY_PERIOD;
    var _ = wanted.poll(period.minus(PAUSE_MIN).toMillis(), TimeUnit.MILLISECONDS);
    fetch();
    return PAUSE_MIN;
  }

  /** For one thread. */
  void fetch() throws InterruptedException {
    Known before = known;
    long number = fetchesBegun.incrementAndGet();
    try {
      JWKSet keys = source.fetch();
      boolean isNew = !contents(keys).equals(contents(before.keys));
      known = new Known(keys, before.generation + (isNew ? 1 : 0), number, "");
      if (isNew || !before.problem.isEmpty()) {
        log.info("fetched the keys of the issuer {}: {} in force", name, keys.size());
      }
      if (isNew || !isStored) {
        isStored = stored.write(keys);
      }
    } catch (IOException e) {
      String problem = NodeSecurity.explain(e);
      // The stored keys count only now, since the issuer may have withdrawn one of them.
      JWKSet keys = number == 1 ? stored.read() : before.keys;
      known = new Known(keys, before.generation + (number == 1 ? 1 : 0), number, problem);
      if (!problem.equals(before.problem)) {
        log.warn(
            "fetching the keys of the issuer {} failed: {}. Retrying; until then, tokens get 503"
                + " unless one of the {} known keys has signed them",
            name,
            problem,
            keys.size());
      }
    }
  }

  private static Set<JWK> contents(JWKSet keys) {
    return Set.copyOf(keys.getKeys());
  }

  @Override
  public void close() {
    rounds.close();
  }
}
