package io.rafttsdb.storage.model;

public enum SampleKind {
  FLOAT,
  HISTOGRAM,
  FLOAT_HISTOGRAM
}
