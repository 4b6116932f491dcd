package io.rafttsdb.bench;

import static io.rafttsdb.bench.GeneratedSeries.DAY_MS;
import static io.rafttsdb.bench.GeneratedSeries.HOUR_MS;
import static io.rafttsdb.bench.GeneratedSeries.MINUTE_MS;
import static io.rafttsdb.bench.GeneratedSeries.hex;

import io.rafttsdb.storage.model.Labels;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import java.util.function.LongToDoubleFunction;

/** The data of {@link YearBenchmark}: steady hosts, and pods with cAdvisor's labels. */
record YearSeries(int days, int hosts, int pods) {

  /**
   * A multiple of the longest block and of every step. Fixed, so that loaded data can be reused.
   */
  static final long END_MS = Instant.parse("2025-11-24T00:00:00Z").toEpochMilli();

  private static final int METRICS_PER_POD = 20;
  private static final long RESTART_PERIOD_MS = 1000 * HOUR_MS;
  private static final List<String> BOUNDS =
      List.of("0.01", "0.05", "0.1", "0.25", "0.5", "1", "5", "+Inf");

  YearSeries {
    if (days < 1 || hosts < 1 || pods < 0) {
      throw new IllegalArgumentException(
          "--days and --hosts must be at least 1, and --pods at least 0");
    }
  }

  long startMs() {
    return END_MS - days * DAY_MS;
  }

  /** Each host has 8 counters, 8 buckets and 4 gauges at 60 s, and a gauge at 15 s. */
  List<GeneratedSeries> steady() {
    SplittableRandom random = new SplittableRandom(0);
    List<GeneratedSeries> all = new ArrayList<>();
    for (int host = 0; host < hosts; host++) {
      Labels target = Labels.of("instance", "host-" + host + ":8080", "job", "api-" + host % 2);
      long fromMs = startMs() + (1 + host % 14) * 1000L;
      BiConsumer<Labels, LongToDoubleFunction> add =
          (labels, values) ->
              all.add(new GeneratedSeries(labels, fromMs, END_MS, MINUTE_MS, values));
      for (int i = 0; i < BOUNDS.size(); i++) {
        boolean fails = i % 4 == 0;
        Labels requests = named(target, "http_requests_total").with("handler", "/h" + i);
        add.accept(
            requests.with("code", fails ? "500" : "200"), counter(fails ? 10 : 3000, random));
        add.accept(
            named(target, "http_seconds_bucket").with("le", BOUNDS.get(i)),
            counter(200 * (i + 1), random));
      }
      for (int cpu = 0; cpu < 4; cpu++) {
        add.accept(named(target, "load").with("cpu", Integer.toString(cpu)), gauge(0, 100, random));
      }
      all.add(
          new GeneratedSeries(
              named(target, "queue_length"), fromMs, END_MS, 15_000, gauge(0, 100, random)));
    }
    return all;
  }

  /** The share of the pods that falls to a range of over an hour. Each lives 20 to 60 minutes. */
  List<GeneratedSeries> podsIn(long fromMs, long upToMs) {
    SplittableRandom random = new SplittableRandom(fromMs);
    List<GeneratedSeries> all = new ArrayList<>();
    for (long pod = podsBefore(fromMs); pod < podsBefore(upToMs); pod++) {
      long lifeMs = random.nextInt(20, 61) * MINUTE_MS;
      long bornMs = random.nextLong(fromMs, upToMs - lifeMs) / 1000 * 1000;
      Labels target = podLabels(bornMs, random);
      BiConsumer<String, LongToDoubleFunction> add =
          (name, values) ->
              all.add(
                  new GeneratedSeries(
                      named(target, name), bornMs, bornMs + lifeMs, MINUTE_MS, values));
      // Pods differ widely, since systems may break the ties of topk differently.
      add.accept("container_cpu_periods_total", counter(random.nextInt(100, 6000), random));
      add.accept("container_memory_bytes", gauge(random.nextInt(1 << 30), 1, random));
      add.accept("container_cpu_throttled_periods_total", counter(40, random));
      for (int metric = 3; metric < METRICS_PER_POD; metric++) {
        add.accept("container_other_" + metric + "_total", counter(40, random));
      }
    }
    return all;
  }

  private long podsBefore(long timeMs) {
    return pods * (timeMs - startMs()) / (END_MS - startMs());
  }

  private static Labels podLabels(long bornMs, SplittableRandom random) {
    int app = random.nextInt(200);
    int node = random.nextInt(100);
    String container = hex(random, 32);
    String slice =
        "/kubepods.slice/kubepods-burstable.slice/kubepods-burstable-pod" + hex(random, 18);
    return new Labels.Builder()
        .set("cluster", "production-west")
        .set("container", "app-" + app)
        .set("endpoint", "https-metrics")
        .set("id", slice + ".slice/cri-containerd-" + container + ".scope")
        .set("image", "images.example/team/app-" + app + ":v" + bornMs / (7 * DAY_MS))
        .set("instance", "10.0.3." + node + ":10250")
        .set("job", "kubelet")
        .set("metrics_path", "/metrics/cadvisor")
        .set("name", container)
        .set("namespace", "team-" + app % 20)
        .set("node", "worker-pool-a-" + node)
        .set("pod", "app-" + app + "-" + hex(random, 5) + "-" + hex(random, 3))
        .set("service", "kubelet")
        .build();
  }

  private static Labels named(Labels target, String metric) {
    return target.with(Labels.METRIC_NAME, metric);
  }

  private static LongToDoubleFunction counter(int rise, SplittableRandom random) {
    long[] count = {0};
    return timeMs -> {
      boolean restarts = timeMs % RESTART_PERIOD_MS < MINUTE_MS;
      count[0] = restarts ? 0 : count[0] + rise + random.nextInt(rise / 10 + 1);
      return count[0];
    };
  }

  private static LongToDoubleFunction gauge(long first, double divisor, SplittableRandom random) {
    long[] level = {first};
    return _ -> {
      level[0] = Math.abs(level[0] + random.nextInt(-20, 21));
      return level[0] / divisor;
    };
  }
}
