package io.rafttsdb.cli;

import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.storage.api.FailureText;
import java.io.IOException;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;

/**
 * The everyday load of a training run: small requests through every node. The JVM optimizes early
 * only what ran many thousand times in training, which takes a real node many minutes.
 */
record TrainingAgents(List<URI> nodes, long firstMs) {

  private static final int AGENTS = 6;
  private static final int REQUESTS_EACH = 4_000;
  private static final int SERIES_EACH = 5;
  private static final int TIMEOUT_MS = 30_000;

  void run(Duration timeMax) throws IOException, InterruptedException {
    Deadline deadline = Deadline.after(timeMax);
    List<FutureTask<Void>> agents = new ArrayList<>();
    try {
      for (int i = 0; i < AGENTS; i++) {
        int agent = i;
        agents.add(
            new FutureTask<>(() -> {
              send(agent, deadline);
              return null;
            }));
        Thread.ofPlatform().daemon().name("training-agent").start(agents.getLast());
      }
      for (FutureTask<Void> agent : agents) {
        agent.get();
      }
    } catch (ExecutionException e) {
      throw new IOException("a write failed: " + FailureText.of(e.getCause()), e);
    } finally {
      agents.forEach(agent -> agent.cancel(true));
    }
  }

  private void send(int agent, Deadline deadline) throws IOException {
    URI url = nodes.get(agent % nodes.size()).resolve("/api/v1/write");
    List<Map<String, String>> labels =
        IntStream.range(0, SERIES_EACH)
            .mapToObj(
                i -> Map.of(TimeSeries.METRIC_NAME, "training_" + i, "host", "agent-" + agent))
            .toList();
    for (int step = 0; step < REQUESTS_EACH && !deadline.isOver(); step++) {
      List<TimeSeries> series = new ArrayList<>();
      for (Map<String, String> each : labels) {
        series.add(TimeSeries.of(each, firstMs + step, step / 7.0));
      }
      post(url, RemoteWriteRequest.of(series).body());
    }
  }

  /** Not by the client library, whose own code would keep the compiler busy. False after a 503. */
  static boolean post(URI url, byte[] body) throws IOException {
    HttpURLConnection connection = (HttpURLConnection) url.toURL().openConnection(Proxy.NO_PROXY);
    connection.setConnectTimeout(TIMEOUT_MS);
    connection.setReadTimeout(TIMEOUT_MS);
    connection.setDoOutput(true);
    connection.setRequestProperty("Content-Type", RemoteWriteRequest.CONTENT_TYPE);
    connection.setRequestProperty("Content-Encoding", RemoteWriteRequest.CONTENT_ENCODING);
    try (OutputStream out = connection.getOutputStream()) {
      out.write(body);
    }
    int status = connection.getResponseCode();
    if (status == HttpURLConnection.HTTP_UNAVAILABLE) {
      connection.disconnect(); // a busy machine may change the leader
    } else if (status / 100 != 2) {
      throw new IOException("a training request failed with status " + status);
    }
    return status != HttpURLConnection.HTTP_UNAVAILABLE;
  }
}
