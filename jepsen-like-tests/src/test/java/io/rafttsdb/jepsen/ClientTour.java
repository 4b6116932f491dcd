package io.rafttsdb.jepsen;

import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.Lookup;
import io.rafttsdb.client.Matcher;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.ReadOptions;
import io.rafttsdb.client.ReadQuery;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.SampleStream;
import io.rafttsdb.client.SampleWriter;
import io.rafttsdb.client.Series;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.client.WriterOptions;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** An application that writes, reads and administers. It runs with the client of any release. */
final class ClientTour {

  static final String EXPECTED =
      "acknowledged 30, refused 30, unknown 0, sum 435.0, values 30, raw 30, ready true, retention 40d, left []";

  private static final Duration LIMIT = Duration.ofMinutes(1);

  private ClientTour() {}

  public static void main(String[] arguments) throws Exception {
    System.out.println(run(URI.create(arguments[0])));
    printHistory(URI.create(arguments[0]));
  }

  /** Prints the values of the metric {@code history}, read as samples and as chunks. */
  private static void printHistory(URI node) throws Exception {
    ReadQuery all = new ReadQuery(0, Long.MAX_VALUE, List.of(Matcher.equal("__name__", "history")));
    try (RaftTsdbClient client = new RaftTsdbClient(ClientOptions.of(List.of(node)));
        SampleStream stream = client.stream(all, ReadOptions.DEFAULT)) {
      List<Double> values = new ArrayList<>();
      while (stream.nextSeries()) {
        while (stream.next()) {
          values.add(Double.longBitsToDouble(stream.valueBits()));
        }
      }
      System.out.println("chunks " + values);
      for (TimeSeries series : client.remoteRead(all, ReadOptions.DEFAULT).series()) {
        System.out.println("samples " + series.samples().stream().map(Sample::value).toList());
      }
    }
  }

  static String run(URI node) throws Exception {
    Instant now = Instant.now();
    try (RaftTsdbClient client = new RaftTsdbClient(ClientOptions.of(List.of(node)));
        SampleWriter writer =
            new SampleWriter(
                client,
                new WriterOptions(1, 100, LIMIT, 100, WriterOptions.WhenFull.FAIL, LIMIT))) {
      for (int i = 0; i < 60; i++) { // more conflicts than the text of a response lists
        var _ = writer.write(Series.of("tour", "n", "" + i % 30), Sample.of(now.toEpochMilli(), i));
      }
      writer.flush();
      ReadOptions read = ReadOptions.DEFAULT.after(client.token());
      ReadQuery all = new ReadQuery(0, Long.MAX_VALUE, List.of(Matcher.equal("__name__", "tour")));
      String seen =
          String.join(
              ", ",
              "acknowledged " + writer.acknowledged(),
              "refused " + writer.refused(),
              "unknown " + writer.unknown(),
              "sum " + client.query("sum(tour)", now, read).onlyValue(),
              "values " + client.labelValues("n", Lookup.of("tour"), read).size(),
              "raw " + client.remoteRead(all, read).series().size(),
              "ready " + client.admin().status(node, LIMIT).ready(),
              "retention "
                  + client
                      .admin()
                      .changeSettings(Map.of("retention_time", "40d"), LIMIT)
                      .get("retention_time"));
      client.admin().delete(Lookup.of("tour"), LIMIT);
      return seen + ", left " + client.remoteRead(all, read).series();
    }
  }
}
