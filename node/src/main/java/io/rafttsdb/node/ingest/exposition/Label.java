package io.rafttsdb.node.ingest.exposition;

import static java.nio.charset.StandardCharsets.UTF_8;

/** A label in valid UTF-8, which most callers pass on without decoding it. */
public final class Label {
  final byte[] name;
  final byte[] value;

  Label(byte[] name, byte[] value) {
    this.name = name;
    this.value = value;
  }

  public String name() {
    return new String(name, UTF_8);
  }

  public String value() {
    return new String(value, UTF_8);
  }
}
