package io.rafttsdb.node.monitor;

@FunctionalInterface
public interface MetricSource {

  /** May be called concurrently and must not block. Metrics that can't be read are left out. */
  void collect(MetricSink sink);
}
