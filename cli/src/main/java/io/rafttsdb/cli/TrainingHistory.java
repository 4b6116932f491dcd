package io.rafttsdb.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.node.admission.Deadline;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.LongToDoubleFunction;

/**
 * The older samples of a training run, and a dashboard's queries of them. They reach into blocks
 * and head chunk files, whose readers the JVM would otherwise optimize only after hundreds of
 * queries.
 */
record TrainingHistory(long endMs) {

  private static final int HOSTS = 60;
  private static final Duration LENGTH = Duration.ofHours(8);
  private static final int STEP_MS = 15_000;
  private static final int STEPS_A_REQUEST = 40;
  private static final int ROUNDS_MAX = 60;
  private static final int TIMEOUT_MS = 30_000;

  private static final List<String> QUERIES =
      List.of(
          "step=300&query=sum by (region) (rate(training_requests_total[5m]))",
          "step=3600&query=avg by (host) (avg_over_time(training_load[1h]))",
          "step=60&query=max by (region) (training_load{host=~\"host-.*[0-4]\"})",
          "step=600&query=topk(3, max_over_time(training_load[10m]))",
          "step=60&query=training_load{host=\"host-7\"}");

  void write(RaftTsdbClient client, Duration limit) throws IOException, InterruptedException {
    for (long ms = endMs - LENGTH.toMillis(); ms < endMs; ms += STEPS_A_REQUEST * STEP_MS) {
      List<TimeSeries> series = new ArrayList<>();
      for (int host = 0; host < HOSTS; host++) {
        series.add(
            series("training_requests_total", host, ms, time -> (double) (time / 7 % (1 << 24))));
        series.add(
            series(
                "training_load", host, ms, time -> Math.rint(99 * Math.sin((double) time)) / 10));
      }
      store(client, series, limit);
    }
  }

  private static TimeSeries series(
      String name, int host, long firstMs, LongToDoubleFunction value) {
    List<Sample> samples = new ArrayList<>();
    for (int step = 0; step < STEPS_A_REQUEST; step++) {
      long timeMs = firstMs + (long) step * STEP_MS;
      timeMs += timeMs / STEP_MS % 50 == host ? 3 : 0; // a late scrape
      samples.add(Sample.of(timeMs, value.applyAsDouble(timeMs + host)));
    }
    return new TimeSeries(
        Map.of(TimeSeries.METRIC_NAME, name, "host", "host-" + host, "region", "r" + host % 5),
        samples);
  }

  static void store(RaftTsdbClient client, List<TimeSeries> series, Duration limit)
      throws IOException, InterruptedException {
    WriteOutcome outcome = client.write(RemoteWriteRequest.of(series), limit);
    if (!(outcome instanceof WriteOutcome.Acknowledged)) {
      throw new IOException("a training write failed: " + outcome);
    }
  }

  /** Not by the client library, whose own code would keep the compiler busy. */
  void query(URI node, Duration timeMax) throws IOException, InterruptedException {
    String range =
        "/api/v1/query_range?nocache=1&start="
            + (endMs - LENGTH.toMillis()) / 1000
            + "&end="
            + endMs / 1000
            + "&";
    Deadline deadline = Deadline.after(timeMax);
    for (int i = 0; i < ROUNDS_MAX * QUERIES.size() && !deadline.isOver(); i++) {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      String query = QUERIES.get(i % QUERIES.size());
      int text = query.indexOf("query=") + "query=".length();
      get(
          node.resolve(
              range + query.substring(0, text) + URLEncoder.encode(query.substring(text), UTF_8)));
    }
  }

  private static void get(URI url) throws IOException {
    HttpURLConnection connection = (HttpURLConnection) url.toURL().openConnection(Proxy.NO_PROXY);
    connection.setReadTimeout(TIMEOUT_MS);
    if (connection.getResponseCode() == HttpURLConnection.HTTP_UNAVAILABLE) {
      connection.disconnect(); // a busy machine may change the leader
      return;
    }
    try (InputStream answer = connection.getInputStream()) {
      answer.transferTo(OutputStream.nullOutputStream());
    }
  }
}
