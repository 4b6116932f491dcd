package io.rafttsdb.storage.api;

import java.util.Locale;

/** How a block stores its float samples. Both are lossless. */
public enum BlockEncoding {
  /** XOR chunks, which Prometheus and its tools open. */
  PROMETHEUS,

  /** Several times smaller, but Prometheus refuses to open it; see docs/format/dense.md. */
  DENSE;

  /** The inverse of {@link #toString}; throws {@link IllegalArgumentException} for other names. */
  public static BlockEncoding parse(String name) {
    for (BlockEncoding each : values()) {
      if (each.toString().equals(name)) {
        return each;
      }
    }
    throw new IllegalArgumentException(
        "unknown block encoding \"" + name + "\"; expected prometheus or dense");
  }

  /** The name that users type. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
