package io.rafttsdb.cli.command;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs an action if the JVM shuts down, on Ctrl-C for example, before this is closed. */
public final class ShutdownHook implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(ShutdownHook.class);

  private final Thread hook;

  public ShutdownHook(String name, Runnable action) {
    this.hook = new Thread(action, name);
    Runtime.getRuntime().addShutdownHook(hook);
  }

  @Override
  public void close() {
    if (hook.isAlive()) {
      return;
    }
    try {
      boolean _ = Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException e) {
      LOG.debug("can't remove shutdown hook {}: the JVM is already exiting", hook.getName(), e);
    }
  }
}
