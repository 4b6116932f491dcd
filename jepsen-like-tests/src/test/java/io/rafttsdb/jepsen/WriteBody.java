package io.rafttsdb.jepsen;

import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.wire.SeriesMessage;
import io.rafttsdb.wire.Snappy;
import io.rafttsdb.wire.WriteMessage;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.Map;

/** A remote write request 1.0 made by hand: also of what the client would not send so. */
final class WriteBody {

  private final WriteMessage message = new WriteMessage();
  private int series;
  private byte[] body = {};

  /** Begins a series, with its labels as names and values in turn, sorted. */
  WriteBody series(String... labels) {
    begin();
    for (int i = 0; i < labels.length; i += 2) {
      message.label(labels[i], labels[i + 1]);
    }
    return this;
  }

  private void begin() {
    if (series > 0) {
      message.endSeries();
    }
    series++;
    message.beginSeries();
  }

  WriteBody sample(long timestampMs, double value) {
    message.sample(timestampMs, Double.doubleToRawLongBits(value));
    return this;
  }

  WriteBody exemplar(long timestampMs, double value, String... labels) {
    message.beginExemplar();
    for (int i = 0; i < labels.length; i += 2) {
      message.exemplarLabel(labels[i], labels[i + 1]);
    }
    message.endExemplar(timestampMs, Double.doubleToRawLongBits(value));
    return this;
  }

  WriteBody sample(Map<String, String> labels, long timestampMs, long valueBits) {
    begin();
    labels.forEach(message::label);
    message.sample(timestampMs, valueBits);
    return this;
  }

  /** A message {@code prometheus.Histogram}, its time included. */
  WriteBody histogram(Map<String, String> labels, byte[] histogram) {
    begin();
    labels.forEach(message::label);
    message.field(SeriesMessage.HISTOGRAM, histogram, 0, histogram.length);
    return this;
  }

  /** Sends it; nothing can be added then. */
  HttpResponse<String> send(HttpClient client, URI server)
      throws IOException, InterruptedException {
    if (body.length == 0) {
      message.endSeries();
      byte[] bytes = message.build();
      body = new Snappy().compress(bytes, bytes.length);
    }
    return client.send(
        HttpRequest.newBuilder(server.resolve("/api/v1/write"))
            .header("Content-Type", RemoteWriteRequest.CONTENT_TYPE)
            .header("Content-Encoding", RemoteWriteRequest.CONTENT_ENCODING)
            .header(RemoteWriteRequest.VERSION_HEADER, RemoteWriteRequest.VERSION)
            .POST(BodyPublishers.ofByteArray(body))
            .build(),
        BodyHandlers.ofString());
  }
}
