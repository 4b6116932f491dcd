package io.rafttsdb.fuzz;

import io.rafttsdb.node.http.GrpcPrefixTarget;
import io.rafttsdb.node.ingest.RemoteWrite1Target;
import io.rafttsdb.node.ingest.RemoteWrite2Target;
import io.rafttsdb.node.ingest.exposition.TextFormatsTarget;
import io.rafttsdb.node.ingest.influx.LineProtocolTarget;
import io.rafttsdb.node.ingest.otlp.OtlpJsonTarget;
import io.rafttsdb.node.ingest.otlp.OtlpProtobufTarget;
import io.rafttsdb.node.read.ShardReadTarget;
import io.rafttsdb.node.security.TokenTarget;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** All targets, by the names that {@code node/fuzz} takes. */
final class Targets {

  private static final Map<String, Supplier<FuzzTarget>> ALL =
      Map.ofEntries(
          Map.entry("apply-file", ApplyFileTarget::new),
          Map.entry("csv", CsvTarget::new),
          Map.entry("dense-chunk", DenseChunkTarget::new),
          Map.entry("grpc-prefix", GrpcPrefixTarget::new),
          Map.entry("import-file", ImportFileTarget::new),
          Map.entry("line-protocol", LineProtocolTarget::new),
          Map.entry("otlp-json", OtlpJsonTarget::new),
          Map.entry("otlp-protobuf", OtlpProtobufTarget::new),
          Map.entry("promql", PromQlTarget::new),
          Map.entry("relabel-edit", RelabelEditTarget::new),
          Map.entry("remote-write-1", RemoteWrite1Target::new),
          Map.entry("remote-write-2", RemoteWrite2Target::new),
          Map.entry("retention-filter", RetentionFilterTarget::new),
          Map.entry("shard-read", ShardReadTarget::new),
          Map.entry("snappy", SnappyTarget::new),
          Map.entry("template", TemplateTarget::new),
          Map.entry("text-encoding", TextEncodingTarget::new),
          Map.entry("text-formats", TextFormatsTarget::new),
          Map.entry("token", TokenTarget::new));

  private Targets() {}

  static List<String> names() {
    return ALL.keySet().stream().sorted().toList();
  }

  static FuzzTarget create(String name) {
    Supplier<FuzzTarget> target = ALL.get(name);
    if (target == null) {
      throw new IllegalArgumentException("unknown target " + name);
    }
    return target.get();
  }
}
