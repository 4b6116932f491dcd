package io.rafttsdb.node;

import io.rafttsdb.node.admission.HeadGauge;
import io.rafttsdb.node.ha.HaActivity;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.ingest.ShardWriter;
import io.rafttsdb.node.ingest.WriteEndpoint;
import io.rafttsdb.node.ingest.exposition.ImportEndpoint;
import io.rafttsdb.node.ingest.influx.InfluxEndpoint;
import io.rafttsdb.node.ingest.otlp.OtlpEndpoint;
import io.rafttsdb.node.monitor.Instruments;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.query.ReadEndpoints;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.storage.api.Refusal;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Builds the endpoints of the write protocols. They all write through one {@link ShardWriter}. */
final class WriteAssembly {

  private final HaActivity haActivity = new HaActivity(System::nanoTime);
  private final InstantSource clock;
  private final WriteEndpoint remoteWrite;

  /** While {@code refusal} has a value, this node accepts no writes as a leader. */
  WriteAssembly(
      ShardTable table,
      PeerTransport transport,
      HeadGauge head,
      Supplier<Optional<Refusal>> refusal,
      InstantSource clock,
      InstantSource agreedClock,
      Instruments instruments,
      Router.Builder router,
      List<MetricSource> metrics) {
    this.clock = clock;
    this.remoteWrite =
        new WriteEndpoint(table, agreedClock, head, refusal, transport, haActivity, instruments);
    remoteWrite.register(router);
    metrics.add(remoteWrite.messageMemory());

    new OtlpEndpoint(remoteWrite.writer(), clock).register(router);
    new ImportEndpoint(remoteWrite.writer(), clock).register(router);
  }

  /**
   * Adds InfluxDB's API. It also answers queries, and the read endpoints are built after the write
   * endpoints, because their memory limit depends on {@link #labelCacheBytes}.
   */
  void registerInflux(ReadEndpoints reads, Supplier<String> notReadyReason, Router.Builder router) {
    new InfluxEndpoint(remoteWrite.writer(), reads, clock, notReadyReason).register(router);
  }

  WriteEndpoint remoteWrite() {
    return remoteWrite;
  }

  HaActivity haActivity() {
    return haActivity;
  }

  long labelCacheBytes() {
    return remoteWrite.writer().labelCache().bytes();
  }
}
