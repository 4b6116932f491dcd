package io.rafttsdb.node.config;

import org.jspecify.annotations.Nullable;

/** What is wrong with the configuration, and where. The node does not start (exit code 2). */
public final class ConfigError extends Exception {
  private static final long serialVersionUID = 1L;

  public ConfigError(String message) {
    super(message);
  }

  public ConfigError(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
