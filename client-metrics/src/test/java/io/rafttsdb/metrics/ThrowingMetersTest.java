package io.rafttsdb.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.codahale.metrics.Counter;
import com.codahale.metrics.Histogram;
import com.codahale.metrics.MetricRegistry;
import com.codahale.metrics.Timer;
import com.codahale.metrics.UniformReservoir;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Measurement;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MockClock;
import io.micrometer.core.instrument.Statistic;
import io.micrometer.core.instrument.TimeGauge;
import io.rafttsdb.client.QueryResult;
import io.rafttsdb.client.ReadOptions;
import io.rafttsdb.testing.Integration;
import io.rafttsdb.testkit.RaftTsdbExtension;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;

/** A meter that throws costs only its own samples, and the log names it. */
@Integration
class ThrowingMetersTest {

  private static final Duration STEP = Duration.ofSeconds(10);
  private static final int HEALTHY = 50;

  @RegisterExtension static final RaftTsdbExtension cluster = new RaftTsdbExtension();

  private final MockClock clock = new MockClock();
  private final Logger logger = (Logger) LoggerFactory.getLogger("io.rafttsdb.metrics");
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();

  @BeforeEach
  void captureTheLog() {
    log.start();
    logger.addAppender(log);
    logger.setAdditive(false);
  }

  @AfterEach
  void releaseTheLog() {
    logger.setAdditive(true);
    logger.detachAppender(log);
  }

  static Stream<Throwable> failures() {
    return Stream.of(
        new IllegalStateException("the pool is closed"),
        new IOException("other JVM languages do not declare it"),
        new AssertionError("the pool is negative"),
        new NoClassDefFoundError("Pool"),
        new StackOverflowError());
  }

  @ParameterizedTest
  @MethodSource("failures")
  void theOtherMetersOfMicrometerAreWritten(Throwable failure) throws Exception {
    String job = "micrometer-" + failure.getClass().getSimpleName();
    RaftTsdbMeterRegistry registry = registry(job);
    Gauge.builder("bad.gauge", () -> raise(failure)).register(registry);
    TimeGauge.builder("bad.time", () -> raise(failure), TimeUnit.SECONDS).register(registry);
    FunctionCounter.builder("bad.counter", this, any -> raise(failure)).register(registry);
    FunctionTimer.builder("bad.count", this, any -> raise(failure), any -> 1, TimeUnit.SECONDS)
        .register(registry);
    FunctionTimer.builder("bad.sum", this, any -> 1, any -> raise(failure), TimeUnit.SECONDS)
        .register(registry);
    Meter.builder(
            "bad.custom",
            Meter.Type.OTHER,
            List.of(
                new Measurement(() -> 1, Statistic.COUNT),
                new Measurement(() -> raise(failure), Statistic.VALUE)))
        .register(registry);
    for (int i = 0; i < HEALTHY; i++) {
      registry.counter("good." + i).increment();
    }
    registry.close();

    assertThat(query(job, "good_.+")).hasSize(HEALTHY);
    assertThat(query(job, "bad_(gauge|time_seconds)")).hasSize(2).allMatch(value -> value.isNaN());
    assertThat(query(job, "bad_(count|sum|custom).*"))
        .as("no part of a meter is written")
        .isEmpty();
    assertThat(loggedMeters())
        .containsExactlyInAnyOrder(
            "bad.gauge", "bad.time", "bad.counter", "bad.count", "bad.sum", "bad.custom");
    assertThat(log.list)
        .allMatch(
            event -> event.getThrowableProxy().getClassName().equals(failure.getClass().getName()));
  }

  @ParameterizedTest
  @MethodSource("failures")
  void theOtherMetricsOfDropwizardAreWritten(Throwable failure) throws Exception {
    String job = "dropwizard-" + failure.getClass().getSimpleName();
    MetricRegistry registry = new MetricRegistry();
    registry.registerGauge("bad.gauge", () -> raise(failure));
    registry.register(
        "bad.counter",
        new Counter() {
          @Override
          public long getCount() {
            return raise(failure);
          }
        });
    registry.register(
        "bad.meter",
        new com.codahale.metrics.Meter() {
          @Override
          public long getCount() {
            return raise(failure);
          }
        });
    registry.register(
        "bad.histogram",
        new Histogram(new UniformReservoir()) {
          @Override
          public long getCount() {
            return raise(failure);
          }
        });
    registry.register(
        "bad.timer",
        new Timer() {
          @Override
          public long getCount() {
            return raise(failure);
          }
        });
    for (int i = 0; i < HEALTHY; i++) {
      registry.timer("good." + i).update(STEP);
    }
    reporter(registry, job).close();

    assertThat(query(job, "good_.+_count")).hasSize(HEALTHY);
    assertThat(query(job, "raft_tsdb_client_samples_total")).hasSize(4);
    assertThat(query(job, "bad_.+")).as("no part of a metric is written").isEmpty();
    assertThat(loggedMeters())
        .containsExactlyInAnyOrder(
            "bad.gauge", "bad.counter", "bad.meter", "bad.histogram", "bad.timer");
  }

  @Test
  void aMeterThatRecoversIsWrittenAgain() throws Exception {
    RaftTsdbMeterRegistry registry = registry("recovers");
    AtomicBoolean isOpen = new AtomicBoolean();
    FunctionCounter.builder("pool.uses", this, any -> isOpen.get() ? 7 : closedPool())
        .register(registry);
    registry.publish();
    clock.add(STEP);
    isOpen.set(true);
    registry.close();

    assertThat(query("recovers", "pool_uses_total")).containsExactly(7.0);
  }

  @Test
  void aNameIsLoggedOnceInTenMinutes() {
    RaftTsdbMeterRegistry registry = registry("throttled");
    for (String pool : List.of("read", "write")) {
      FunctionCounter.builder("pool.uses", this, any -> closedPool())
          .tag("pool", pool)
          .register(registry);
    }
    for (int minute = 0; minute < 10; minute++) {
      registry.publish();
      clock.add(Duration.ofMinutes(1));
    }
    assertThat(loggedMeters()).containsExactly("pool.uses");

    registry.close();
    assertThat(loggedMeters()).containsExactly("pool.uses", "pool.uses");
  }

  @Test
  void manyNamesDoNotFloodTheLog() {
    MetricRegistry registry = new MetricRegistry();
    for (int i = 0; i < 1_000; i++) {
      registry.registerGauge("pool." + i, ThrowingMetersTest::closedPool);
    }
    reporter(registry, "many").close();

    assertThat(loggedMeters()).hasSize(100);
  }

  @Test
  void anInterruptIsKept() {
    MetricRegistry registry = new MetricRegistry();
    registry.registerGauge("pool.size", () -> raise(new InterruptedException()));
    try (RaftTsdbReporter reporter = reporter(registry, "interrupted")) {
      reporter.report();
      registry.remove("pool.size");
      clock.add(STEP);

      assertThat(Thread.interrupted()).isTrue();
    }
  }

  private static long closedPool() {
    throw new IllegalStateException("the pool is closed");
  }

  /** Throws checked exceptions too, as Kotlin does. */
  @SuppressWarnings("unchecked")
  private static <T extends Throwable> long raise(Throwable failure) throws T {
    throw (T) failure;
  }

  private List<String> loggedMeters() {
    return log.list.stream().map(event -> String.valueOf(event.getArgumentArray()[0])).toList();
  }

  private RaftTsdbMeterRegistry registry(String job) {
    RaftTsdbMeterRegistry registry =
        new RaftTsdbMeterRegistry(cluster.client(), STEP, clock, MetricsWriter.PENDING_MAX);
    registry.config().commonTags("job", job);
    return registry;
  }

  private RaftTsdbReporter reporter(MetricRegistry registry, String job) {
    RaftTsdbReporter reporter =
        new RaftTsdbReporter(registry, cluster.client(), Map.of("job", job), this::now);
    reporter.start(1, TimeUnit.HOURS); // only a started reporter writes when it is closed
    return reporter;
  }

  private Instant now() {
    return Instant.ofEpochMilli(clock.wallTime());
  }

  private List<Double> query(String job, String names) throws IOException, InterruptedException {
    String selector = "{job='" + job + "', __name__=~'" + names + "'}";
    QueryResult result = cluster.client().query(selector, now(), ReadOptions.DEFAULT);
    return ((QueryResult.Vector) result.value())
        .series().stream().map(series -> series.samples().getFirst().value()).toList();
  }
}
