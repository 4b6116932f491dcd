package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import io.rafttsdb.client.QueryResult;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.ReadOptions;
import io.rafttsdb.testing.Nightly;
import io.rafttsdb.testing.Scope;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Three nodes with two shards were down for a day. Their senders then deliver a sample for every
 * five minutes of it, also of series that have ended, beside current samples and through a kill of
 * the leader. The backlog is several times what the Head may hold.
 */
@Nightly
class LongOutageTest {

  private static final int SERIES = Scope.size(8_000, 8_000, 100_000);

  /** The series of one request, which also have a job of their own. */
  private static final int JOB_SERIES = 1_000;

  private static final int JOBS = SERIES / JOB_SERIES;
  private static final int SENDERS = 4;
  private static final long STEP_MS = Duration.ofMinutes(5).toMillis();
  private static final int STEPS_BEFORE = 12;
  private static final int STEPS = STEPS_BEFORE + 288;
  private static final Duration LIMIT = Duration.ofMinutes(20);

  @RegisterExtension final Workshop workshop = new Workshop();

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final long beginMs = System.currentTimeMillis() - STEPS * STEP_MS;
  private final AtomicInteger delivered = new AtomicInteger();
  private final Queue<String> delaysOfCurrent = new ConcurrentLinkedQueue<>();
  private volatile boolean isFailingOver;
  private double fullest;

  /** Nodes with room for the largest size, and with the optimizing compiler. */
  private record Roomy(Ground loopback) implements Ground {
    @Override
    public Member member(int number) {
      return loopback.member(number);
    }

    @Override
    public List<String> command(Member member, Path config) {
      return loopback.command(member, config).stream()
          .filter(each -> !each.startsWith("-XX:TieredStopAtLevel"))
          .map(each -> each.startsWith("-Xmx") ? "-Xmx512m" : each)
          .toList();
    }
  }

  @AfterEach
  void stop() {
    threads.shutdownNow();
    http.shutdownNow();
  }

  @Test
  void everySampleIsStoredOnce() throws Exception {
    Cluster cluster =
        Scope.ALL.isIncluded()
            ? workshop.cluster(new Roomy(new Ground.Loopback(workshop.ports())), 3, "shards = 2")
            : workshop.cluster(3, "shards = 2", "storage.head-bytes-max = 16MiB");
    cluster.start();
    deliver(cluster, 0, 1, 0, STEPS_BEFORE);
    cluster.killAll();
    cluster.start();

    writeCurrent(cluster);
    int rounds = 1;
    List<Future<?>> backlog = new ArrayList<>();
    for (int sender = 0; sender < SENDERS; sender++) {
      int first = sender;
      backlog.add(threads.submit(() -> deliver(cluster, first, SENDERS, STEPS_BEFORE, STEPS)));
    }
    Future<?> failOver = threads.submit(() -> killTheLeaderHalfway(cluster));
    while (!backlog.stream().allMatch(Future::isDone)) {
      writeCurrent(cluster);
      rounds++;
      int before = delivered.get();
      Awaitility.await("the backlog flows")
          .atMost(Duration.ofMinutes(2))
          .until(() -> {
            noteTheHeads(cluster);
            return delivered.get() >= before + 8 * JOBS
                || backlog.stream().allMatch(Future::isDone);
          });
    }
    for (Future<?> sender : backlog) {
      sender.get();
    }
    failOver.get();

    System.out.printf("%d current rounds; the fullest Head: %.0f %%%n", rounds, 100 * fullest);
    assertThat(delaysOfCurrent).as("current writes that had to be repeated").isEmpty();
    assertThat(fullest).as("share of the Head's limit").isLessThanOrEqualTo(1);
    for (NodeProcess node : cluster.nodes()) {
      assertHasEverySample(node, rounds);
    }
    String url = cluster.node(1).http().toString();
    assertThat(new Launcher(workshop).run(0, "verify", "--url", url))
        .contains("all nodes have the same state");
  }

  /** Every fifth series ends at some time of the day. */
  private static int stepsOf(int series) {
    return series % 5 == 0 ? STEPS_BEFORE + series / 5 % (STEPS - STEPS_BEFORE) : STEPS;
  }

  private static WriteBody row(WriteBody body, int series) {
    return body.series(
        "__name__", "m", "instance", "host-" + series, "job", "job-" + series / JOB_SERIES);
  }

  private static IntStream seriesOf(int job) {
    return IntStream.range(job * JOB_SERIES, (job + 1) * JOB_SERIES);
  }

  /** Sends some steps of some jobs in the order of time, as Prometheus does. */
  private void deliver(Cluster cluster, int firstJob, int jobStride, int fromStep, int toStep) {
    for (int step = fromStep; step < toStep; step++) {
      for (int job = firstJob; job < JOBS; job += jobStride) {
        WriteBody body = new WriteBody();
        int at = step;
        seriesOf(job)
            .filter(series -> at < stepsOf(series))
            .forEach(series -> row(body, series).sample(beginMs + at * STEP_MS, at));
        send(cluster, body, job, new ConcurrentLinkedQueue<>());
        delivered.incrementAndGet();
      }
    }
  }

  /** Gives each series that has not ended one sample. */
  private void writeCurrent(Cluster cluster) {
    long nowMs = System.currentTimeMillis();
    for (int job = 0; job < JOBS; job++) {
      WriteBody body = new WriteBody();
      seriesOf(job)
          .filter(series -> stepsOf(series) == STEPS)
          .forEach(series -> row(body, series).sample(nowMs, 0));
      send(cluster, body, job, delaysOfCurrent);
    }
  }

  /** Repeats a request as a sender does. It would drop one that gets 400. */
  private void send(Cluster cluster, WriteBody body, int firstNode, Queue<String> delays) {
    AtomicInteger node = new AtomicInteger(firstNode);
    Awaitility.await("a write is acknowledged")
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(100))
        .atMost(Duration.ofMinutes(2))
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() -> {
          boolean mayFail = isFailingOver;
          HttpResponse<String> answer =
              body.send(http, cluster.node(1 + node.getAndIncrement() % 3).http());
          assertThat(answer.statusCode()).as(answer.body()).isIn(204, 503);
          if (answer.statusCode() == 503 && !mayFail && !isFailingOver) {
            delays.add(answer.body());
          }
          return answer.statusCode() == 204;
        });
  }

  private void killTheLeaderHalfway(Cluster cluster) {
    Awaitility.await().atMost(LIMIT).until(() -> delivered.get() > JOBS * STEPS / 2);
    NodeProcess leader = cluster.awaitLeader();
    isFailingOver = true;
    leader.kill();
    int before = delivered.get();
    Awaitility.await().atMost(LIMIT).until(() -> delivered.get() > before + 8 * JOBS);
    leader.start();
    leader.awaitReady();
    isFailingOver = false;
  }

  private void noteTheHeads(Cluster cluster) {
    for (NodeProcess node : cluster.nodes()) {
      Config status = node.status();
      if (status != null && status.hasPath("headBytesMax")) {
        double share = status.getDouble("headBytes") / status.getDouble("headBytesMax");
        fullest = Math.max(fullest, share);
      }
    }
  }

  private void assertHasEverySample(NodeProcess node, int currentRounds) throws Exception {
    try (RaftTsdbClient client = node.onlyClient()) {
      for (int job = 0; job < JOBS; job++) {
        String range = "(m{job=\"job-" + job + "\"}[2d]))";
        assertThat(value(client, "sum(count_over_time" + range))
            .as("samples of job %d on %s", job, node.name())
            .isEqualTo(
                seriesOf(job)
                    .map(LongOutageTest::stepsOf)
                    .mapToLong(steps -> steps == STEPS ? steps + currentRounds : steps)
                    .sum());
        assertThat(value(client, "sum(sum_over_time" + range))
            .as("values of job %d on %s", job, node.name())
            .isEqualTo(
                seriesOf(job)
                    .map(LongOutageTest::stepsOf)
                    .mapToLong(steps -> steps * (steps - 1L) / 2)
                    .sum());
      }
    }
  }

  private static long value(RaftTsdbClient client, String query) throws Exception {
    QueryResult result = client.query(query, Instant.now(), ReadOptions.DEFAULT);
    return (long)
        ((QueryResult.Vector) result.value()).series().getFirst().samples().getFirst().value();
  }
}
