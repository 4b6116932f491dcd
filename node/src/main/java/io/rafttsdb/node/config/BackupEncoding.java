package io.rafttsdb.node.config;

import java.util.Locale;

/** What a scheduled or pulled backup does with dense blocks. */
public enum BackupEncoding {
  /** Converts them, so that Prometheus can open the backup. */
  PROMETHEUS,

  /** Copies them as they are. */
  STORED;

  /** The inverse of {@link #toString}; throws {@link IllegalArgumentException} for other names. */
  public static BackupEncoding parse(String name) {
    for (BackupEncoding each : values()) {
      if (each.toString().equals(name)) {
        return each;
      }
    }
    throw new IllegalArgumentException("expected prometheus or stored");
  }

  /** The name that users type. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
